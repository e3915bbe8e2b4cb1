import { mkdir, rename, rm, utimes } from "node:fs/promises";
import { dirname, join } from "node:path";
import { RightsReserve } from "../../lib/rights_reserve.ts";
import { Removals, REPLACEMENT_MS } from "../../lib/saves/mod.ts";
import { isPresent, syncFile } from "../../os/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { isPolicyName, isWithdrawn, parsePolicy, type PolicyFile } from "../../policies/text/mod.ts";
import type { Adviser } from "./adviser.ts";
import type { NodePolicies, PolicyFiles } from "../../node/policies/node_policies.ts";
import { listDirectory } from "../../os/libc/mod.ts";

const RULES_MAX = 10_000;
const REMOVALS_MAX = 1000;
/** A removed policy waits in this subfolder, so that a restart does not end its deny rules early. */
const REMOVED = "removed";
/** It moves to this one while its replacement is written. If the node stops meanwhile, the next start brings it back. */
const REPLACED = "replaced";

/** The local policy files in the home. A change is checked, then stored, then put in force. One change at a time. */
export class StoredPolicies {
  readonly texts = new Map<string, Uint8Array>();
  readonly #removals = new Removals<Uint8Array>(REMOVALS_MAX);

  /** Puts the folder's files in force. EINVAL if one was spoilt by hand: serving without it would open what it closes. */
  constructor(readonly folder: string, readonly policies: NodePolicies, readonly adviser: Adviser) {
    try {
      for (const name of policiesIn(join(folder, REPLACED))) {
        if (isPresent(join(folder, name))) Deno.removeSync(join(folder, REPLACED, name));
        else Deno.renameSync(join(folder, REPLACED, name), join(folder, name));
      }
      for (const name of policiesIn(folder)) {
        this.texts.set(name, Deno.readFileSync(join(folder, name)));
      }
      policies.setLocal(
        new Map([...this.texts].map(([name, text]) => [name, parsePolicy(`/policies/${name}`, text)])),
        this.#recentlyRemoved(),
      );
    } catch (thrown) {
      throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}\nCorrect or remove the file in ${folder}`);
    }
  }

  /** Writes a file, which was called `from` if it is renamed. EINVAL for a bad text or a broken expectation. */
  async write(name: string, text: Uint8Array, from?: string): Promise<void> {
    const file = parsePolicy(`/policies/${name}`, text);
    const files = new Map(this.policies.local);
    if (from !== undefined) files.delete(from);
    this.#check(files.set(name, file));
    await new RightsReserve(dirname(this.folder)).replace(join(this.folder, name), text);
    this.texts.set(name, text);
    if (from !== undefined) await this.#delete(from);
    this.policies.setLocal(files);
    await this.#forgetRemoval(name);
    await this.policies.written.emitAndWait(file.rules);
  }

  /** The file's allow rules end at once, and its deny rules after `REPLACEMENT_MS`. */
  async remove(name: string, user: string): Promise<void> {
    const files = new Map(this.policies.local);
    const file = files.get(name);
    if (!file) return;
    files.delete(name);
    this.#check(files);
    const text = this.texts.get(name)!;
    if (!isWithdrawn(text)) {
      await this.#move(name, "", REMOVED);
      this.#removals.note(name, user, text);
    }
    await this.#delete(name);
    this.policies.setLocal(files, new Map([[name, file]]));
  }

  /** To be called when a file is created. If it replaces a removed policy, that can come back until the result is disposed of. */
  async beginReplacement(name: string, user: string): Promise<AsyncDisposable | undefined> {
    const hold = this.#removals.hold(name, user);
    if (!hold) return undefined;
    await this.#move(name, REMOVED, REPLACED);
    return {
      [Symbol.asyncDispose]: async () => {
        hold[Symbol.dispose]();
        if (isPresent(join(this.folder, REPLACED, name))) await this.#move(name, REPLACED, REMOVED);
      },
    };
  }

  /** Puts a policy in force again that this user has just removed, because its replacement was refused. */
  async bringBack(name: string, user: string): Promise<void> {
    const text = this.#removals.find(name, user);
    if (!text) return;
    this.texts.set(name, text);
    this.policies.setLocal(new Map(this.policies.local).set(name, parsePolicy(`/policies/${name}`, text)));
    await new RightsReserve(dirname(this.folder)).replace(join(this.folder, name), text);
    await this.#forgetRemoval(name);
  }

  /** The policies that were removed just before the node stopped. Older ones are deleted. */
  #recentlyRemoved(): Map<string, PolicyFile> {
    const files = new Map<string, PolicyFile>();
    for (const name of policiesIn(join(this.folder, REMOVED))) {
      const path = join(this.folder, REMOVED, name);
      try {
        const isRecent = Math.abs(Date.now() - +Deno.statSync(path).mtime!) < REPLACEMENT_MS;
        if (!isRecent || this.texts.has(name)) Deno.removeSync(path);
        else files.set(name, parsePolicy(`/policies/${name}`, Deno.readFileSync(path)));
      } catch { /* A removed policy must not keep the node from starting. */ }
    }
    return files;
  }

  /** Moves a file between subfolders, and notes the time. It only serves a restart, so a full disk does not fail the request. */
  async #move(name: string, from: string, to: string): Promise<void> {
    const target = join(this.folder, to, name);
    try {
      await mkdir(dirname(target), { recursive: true, mode: 0o700 });
      await rename(join(this.folder, from, name), target);
      await utimes(target, new Date(), new Date());
      await syncFile(dirname(target));
    } catch { /* The text is in memory too. */ }
  }

  async #forgetRemoval(name: string): Promise<void> {
    this.#removals.forget(name);
    for (const place of [REMOVED, REPLACED]) await rm(join(this.folder, place, name), { force: true });
  }

  #check(files: PolicyFiles): void {
    const count = [...files.values()].reduce((sum, { rules }) => sum + rules.length, 0);
    if (count > RULES_MAX) {
      throw new NineError("EFBIG", `/policies would have ${count} rules; the limit is ${RULES_MAX}`);
    }
    const broken = this.adviser.brokenBy(files);
    if (broken.length > 0) throw new NineError("EINVAL", broken.join("\n"));
  }

  async #delete(name: string): Promise<void> {
    if (!this.texts.has(name)) return;
    await rm(join(this.folder, name), { force: true });
    await syncFile(this.folder);
    this.texts.delete(name);
  }
}

function policiesIn(folder: string): string[] {
  return isPresent(folder) ? listDirectory(folder).filter(isPolicyName) : [];
}
