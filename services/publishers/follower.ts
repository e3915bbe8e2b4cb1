import { rm } from "node:fs/promises";
import type { Outcome } from "../../faces/client/modules/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import type { Member } from "../../mesh/membership/mod.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { modulesFolder } from "../../node/home/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { builtInFolder } from "../translators/built_in_modules.ts";
import { type Host, loadRegistry } from "./host.ts";
import { ReceivedModules } from "./received_modules.ts";
import { Trust } from "./trust.ts";
import { askPieces, isAway, NAMES_MAX } from "./wire.ts";

/** A publisher tells of each change. This catches a lost message, a failure, and a name that has become free. */
const LOOK_MS = 60_000;

/** The outcome for each published name, or the one reason why there are none. */
export type Followed = Map<string, Outcome> | Outcome;

/** Keeps the translators of the trusted publishers installed, and those of no other node. */
export class Follower {
  readonly trust: Trust;
  readonly modules: ReceivedModules;
  /** It never waits for the network, so that no publisher can delay the end of its trust. */
  readonly #changes = new Serial();
  /** By the publisher's key. */
  readonly #downloads = new Map<string, Serial>();
  /** By the publisher's key; by "" for `renew`. */
  readonly #lastErrors = new Map<string, string>();
  readonly #closing = new AbortController();
  #isEditing = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly host: Host) {
    this.trust = new Trust(host);
    this.modules = new ReceivedModules(modulesFolder(host.home));
  }

  get lastError(): string {
    return [...this.#lastErrors].flatMap(([key, text]) => text && (!key || this.trust.has(key)) ? [text] : [])
      .join("; ");
  }

  /** Removes the translators that are trusted no more, and starts to fetch the others. It never rejects. */
  async renew(): Promise<void> {
    const { trust, modules, host } = this;
    const fail = (thrown: unknown) => void this.#lastErrors.set("", reasonOf(thrown));
    await this.#changes.run(async () => {
      this.#closing.signal.throwIfAborted();
      await trust.renew();
      for (const [name, { key }] of await modules.marks()) {
        if (!trust.has(key) || builtInFolder(name)) await modules.remove(name);
      }
      await trust.save();
      this.#lastErrors.delete("");
    }).catch(fail);
    clearTimeout(this.#timer);
    if (this.#closing.signal.aborted || host.trusted().length === 0 && !this.lastError) return;
    Deno.unrefTimer(this.#timer = setTimeout(() => this.renew(), LOOK_MS));
    for (const member of trust.members) this.follow(member);
    // Not awaited: an edit waits for `apply`, which may be the caller. After a failure, the timer tries again.
    if (!this.#isEditing && trust.revoked.length > 0) this.#forgetRevoked().catch(fail);
  }

  async #forgetRevoked(): Promise<void> {
    this.#isEditing = true;
    try {
      await this.host.started;
      for (const name of this.trust.revoked) await this.trust.edit("untrust", name);
    } finally {
      this.#isEditing = false;
    }
  }

  /** Brings a publisher's translators up to date, if it is trusted. It never rejects. */
  async follow(member: Member): Promise<Followed> {
    await this.#changes.idle;
    const mesh = this.host.mesh();
    if (!mesh || !this.trust.has(member.key)) return { state: "untrusted" };
    if (member.role === "reader") {
      return { state: "failed", reason: `${member.name} is a reader, which changes nothing on other nodes` };
    }
    if (isAway(mesh, member.key)) return { state: "away" };
    const followed = await this.#downloads.getOrInsertComputed(member.key, () => new Serial())
      .run(() => this.#download(mesh, member)).catch(outcomeOf);
    const failed = (followed instanceof Map ? [...followed.values()] : [followed]).find(({ state }) =>
      state === "failed"
    );
    this.#lastErrors.set(
      member.key,
      failed ? `The translators of ${member.name} are not up to date: ${failed.reason}` : "",
    );
    return followed;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    clearTimeout(this.#timer);
    await Promise.all([this.#changes, ...this.#downloads.values()].map(({ idle }) => idle));
  }

  async #download(mesh: RunningMesh, { key, name: node }: Member): Promise<Followed> {
    const { modules, host } = this;
    const { openRegistry, packagesIn, fetchPackage } = await loadRegistry();
    const registry = await openRegistry({
      label: `the registry of ${node}`,
      read: (path) => askPieces(mesh, key, { ask: "file", path }, this.#closing.signal),
    });
    const outcomes = new Map<string, Outcome>();
    if (!registry) return outcomes;
    const offered = packagesIn(registry.targets).filter(({ kind, withdrawn }) =>
      kind === "translator" && withdrawn === undefined
    );
    for (const listed of offered.slice(0, NAMES_MAX)) {
      const { name, hash } = listed;
      if (outcomes.has(name)) continue;
      const fetched = `${host.folder}/incoming/${encodeURIComponent(key)}`;
      try {
        if (!await modules.isCurrent(name, key, hash)) {
          await modules.requireFree(name, key);
          await fetchPackage(registry, listed, fetched);
          await this.#changes.run(async () => {
            if (!this.trust.has(key)) throw new NineError("EPERM", `${node} is no longer trusted`);
            await modules.install(name, fetched, { node, key, package: hash });
          }).finally(() => rm(fetched, { recursive: true, force: true }));
        }
        const module = await host.module(name);
        // The owner may have written another module over it.
        if (!(await modules.markOf(name))?.modules.includes(module.hash)) {
          await modules.requireFree(name, key);
        }
        outcomes.set(name, {
          state: module.grants.length < module.manifest.capabilities.length ? "unapproved" : "installed",
        });
      } catch (thrown) {
        outcomes.set(name, outcomeOf(thrown));
      }
    }
    await this.#changes.run(async () => {
      for (const [name, mark] of await modules.marks()) {
        if (mark.key === key && (outcomes.get(name)?.state ?? "kept") === "kept") await modules.remove(name);
      }
    });
    return outcomes;
  }
}

export function outcomeOf(thrown: unknown): Outcome {
  if (errnoOf(thrown) === Errno.EOPNOTSUPP) return { state: "old" };
  return {
    state: errnoOf(thrown) === Errno.EEXIST ? "kept" : "failed",
    reason: reasonOf(thrown).slice(0, 1000),
  };
}
