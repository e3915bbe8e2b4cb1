import { readdir } from "node:fs/promises";
import { z } from "zod";
import type { Duplex } from "../../9p/mod.ts";
import {
  type Delivery,
  type Outcome,
  OUTCOME_STATES,
  type VersionDifference,
} from "../../faces/client/modules/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { splitWords } from "../../lib/text/words.ts";
import type { Member } from "../../mesh/membership/mod.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { NineError } from "../../os/mod.ts";
import { inNoMesh } from "../mesh/mesh_access.ts";
import { builtInFolder } from "../translators/built_in_modules.ts";
import { Follower, outcomeOf } from "./follower.ts";
import { type Host, loadRegistry } from "./host.ts";
import { differencesOf, versionsHere } from "./versions.ts";
import { answer, ASKED_AT_ONCE, askJson, isAway, jsonBytes, type Question } from "./wire.ts";

const OUTCOME = z.object({ state: z.enum(OUTCOME_STATES), reason: z.string().max(1000).optional() });
const DELIVERY_MS_MAX = 50_000;
const USAGE = "trust NODE, untrust NODE, publish NAME, withdraw NAME or compare NAME…";

/** Answers the owner's lines and the other members' questions. */
export class MeshTranslators {
  readonly follower: Follower;
  lastDifferences: VersionDifference[] = [];
  readonly #signing = new Serial();

  constructor(readonly host: Host) {
    this.follower = new Follower(host);
  }

  /** With `check-` before it, a verb only makes its checks. */
  async command(line: string): Promise<Delivery[] | VersionDifference[]> {
    const [word = "", ...names] = splitWords(line);
    if (word === "compare") return await differencesOf(this.host, this.follower.modules, names);
    const isDry = word.startsWith("check-");
    this.lastDifferences = [];
    switch (names.length === 1 && word) {
      case "trust":
        return await this.#trust(names[0]);
      case "untrust":
      case "check-untrust":
        return await this.#untrust(names[0], isDry);
      case "publish":
      case "check-publish":
        return await this.#publish(names[0], isDry);
      case "withdraw":
      case "check-withdraw":
        await this.#signing.run(async () =>
          await (await loadRegistry()).withdraw(this.host.folder, names[0], isDry)
        );
        return isDry || !this.host.mesh() ? [] : await this.#announce(names[0]);
      default:
        throw new NineError("EINVAL", `${JSON.stringify(line.slice(0, 80))}: write ${USAGE}`);
    }
  }

  /** Of the installed translators. */
  async differences(): Promise<VersionDifference[]> {
    const { modules } = this.follower;
    return this.lastDifferences = await differencesOf(this.host, modules, await readdir(modules.folder));
  }

  serve(duplex: Duplex, member: Member): Promise<void> {
    return answer(duplex, (question) => this.#answer(question, member));
  }

  async *#answer(question: Question, member: Member): AsyncGenerator<Uint8Array> {
    const { host, follower } = this;
    if (question.ask === "file") yield* (await loadRegistry()).ownStore(host.folder).read(question.path);
    else if (question.ask === "versions") {
      yield jsonBytes(await versionsHere(host, follower.modules, question.names));
    } else {
      const followed = await follower.follow(member);
      this.lastDifferences = [];
      yield jsonBytes(
        followed instanceof Map ? followed.get(question.name) ?? { state: "removed" } : followed,
      );
    }
  }

  async #trust(publisher: string): Promise<Delivery[]> {
    const { kept } = this.#mesh;
    const member = kept.named(publisher);
    if (member.key === kept.key) {
      throw new NineError(
        "EINVAL",
        `${publisher} is this node: run the command on the nodes that are to take its translators`,
      );
    }
    if (member.role === "relay") {
      throw new NineError("EINVAL", `${publisher} is a relay or a vault, which publishes nothing`);
    }
    await this.follower.trust.edit("trust", this.follower.trust.writtenName(publisher));
    const followed = await this.follower.follow(member);
    const outcomes: Iterable<[string, Outcome]> = followed instanceof Map ? followed : [["", followed]];
    return Array.from(
      outcomes,
      ([name, outcome]) => ({ publisher, node: kept.self!.name, name, ...outcome }),
    );
  }

  async #untrust(publisher: string, isDry: boolean): Promise<Delivery[]> {
    const { host, follower } = this;
    const written = follower.trust.writtenName(publisher);
    if (!host.trusted().includes(written)) {
      throw new NineError(
        "ENOENT",
        `${publisher} is not trusted; this node takes translators from ${
          host.trusted().join(", ") || "no node"
        }`,
      );
    }
    const received = async () =>
      [...await follower.modules.marks()].filter(([, { node }]) => node === publisher || node === written);
    const before = await received();
    if (!isDry) {
      await follower.trust.edit("untrust", written);
      if ((await received()).length > 0) {
        throw new NineError(
          "EIO",
          `The trust has ended, but translators of ${publisher} are still installed: ${follower.lastError}`,
        );
      }
    }
    return before.map(([name]) => ({
      publisher,
      node: host.mesh()?.kept.self?.name ?? "",
      name,
      state: "removed",
    }));
  }

  async #publish(name: string, isDry: boolean): Promise<Delivery[]> {
    const node = this.#mesh.kept.self!.name;
    if (builtInFolder(name)) {
      throw new NineError(
        "EEXIST",
        `${name} is built in, and no node lets a publisher replace it: choose another name with --name`,
      );
    }
    if (isDry) return [];
    const { publish } = await loadRegistry();
    await this.#signing.run(async () => await publish(this.host.folder, node, await this.host.module(name)));
    return await this.#announce(name);
  }

  async #announce(name: string): Promise<Delivery[]> {
    const mesh = this.#mesh;
    const others = mesh.kept.members.filter(({ key, role }) => key !== mesh.kept.key && role !== "relay");
    return await mapConcurrently(others, ASKED_AT_ONCE, async ({ key, name: node }) => {
      const outcome: Outcome = isAway(mesh, key)
        ? { state: "away" }
        : await askJson(OUTCOME, mesh, key, { ask: "follow", name }, AbortSignal.timeout(DELIVERY_MS_MAX))
          .catch((thrown) => isAway(mesh, key) ? { state: "away" as const } : outcomeOf(thrown));
      return {
        publisher: mesh.kept.self!.name,
        node,
        name,
        ...outcome,
      };
    });
  }

  get #mesh(): RunningMesh {
    const mesh = this.host.mesh();
    if (!mesh?.kept.self || mesh.kept.self.removed) throw inNoMesh();
    return mesh;
  }
}
