/** Large files in folders that are thin on the first two machines, and ordinary on the third. The first has a vault. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { reasonOf } from "../../9p/mod.ts";
import { foldersOf, orderFolder } from "../../services/jobs/folders/folder_files.ts";
import type { Random } from "../fuzz/random.ts";
import { until, within } from "../support/slowness.ts";
import { mustBecomeNone, mustBeNone } from "./checks.ts";
import { contentsOf, digestOf } from "./contents.ts";
import { stateOf, treeIn } from "./ledger.ts";
import type { Machine } from "./machine.ts";
import type { Diary } from "./projects.ts";
import type { Vault } from "./vault.ts";

const VOLUME = "media";
const FILES = 3;
/** Above 1 MiB, so that a thin folder has the machine's only copy. */
const SIZES = [1_100_000, 1_300_000, 2e6];
const WORK = { save: 3, overwrite: 3, rename: 2, remove: 1, read: 4 };
/** Steps of all users in a burst. */
const STEPS = 10;
const STEP_GAP_MS_MAX = 1200;
const READ_MS = 10_000;

export class Media {
  /** The contents that each user has left in the user's own directory, by path. */
  readonly #files = new Map<string, Uint8Array>();
  #words = 0;

  constructor(
    readonly machines: readonly Machine[],
    readonly vault: Vault,
    readonly random: Random,
    readonly diary: Diary,
  ) {}

  async begin(): Promise<void> {
    const [first, ...others] = this.machines;
    for (const machine of this.machines) {
      mkdirSync(`${machine.media}/${machine.name}`);
      for (let i = 0; i < FILES; i++) this.#change(machine, "save", `${machine.name}/${i}.mp4`);
    }
    await first.node.run("share", first.media, "--sync", "--thin", "--as", VOLUME);
    for (const [i, { node, name, media }] of others.entries()) {
      await until(
        `${name} hears of ${VOLUME}`,
        async () => (await node.status()).volumes.some((one) => one.name === VOLUME),
        30_000,
      );
      await node.run("subscribe", VOLUME, "--sync", media, ...i === 0 ? ["--thin"] : []);
    }
    await this.vault.store(first, VOLUME);
  }

  async work(): Promise<void> {
    const { random } = this;
    for (let step = 0; step < STEPS; step++) {
      await sleep(random.below(STEP_GAP_MS_MAX));
      const machine = random.pick(this.machines);
      const kind = random.weighted(WORK);
      const path = this.#anyPathOf(kind === "read" ? random.pick(this.machines) : machine);
      const acting = Promise.try(() =>
        kind === "read" ? this.#read(machine, path) : this.#change(machine, kind, path)
      );
      const outcome = await within(READ_MS, acting.catch(reasonOf)) ?? "given up";
      this.diary.tell(`media of ${machine.name}: ${kind} ${path}: ${outcome}`);
    }
  }

  /** With all faults ended, each folder, each volume and the vault must have the users' last contents. */
  async check(): Promise<void> {
    await mustBecomeNone("The thin folders lack writes", async () => {
      const problems: string[] = [];
      for (const { node, name, media } of this.machines) {
        await using tree = await node.tree();
        // Small deletions add up.
        const { state } = (await foldersOf(tree)).find(({ folder }) => folder === media)!;
        if (state === "held") await orderFolder(tree, ["confirm", media]);
        problems.push(...this.#problemsIn(media));
        for (const [path, bytes] of this.#files) {
          const served = stateOf(await tree.readFile(`/vol/${VOLUME}/${path}`).catch((thrown) => thrown));
          if (served !== digestOf(bytes)) problems.push(`The volume of ${name} has ${served} at ${path}`);
        }
      }
      return problems;
    });
    await this.machines[0].node.run("vault", "sync", VOLUME, "--heal");
    await this.vault.restore(
      VOLUME,
      (files) => mustBeNone("The vault of a thin folder lacks writes", this.#problemsIn(files)),
    );
  }

  #change(machine: Machine, kind: Exclude<keyof typeof WORK, "read">, path: string): string {
    const { home } = machine.node;
    const file = `${home}/media/${path}`;
    const target = this.#anyPathOf(machine);
    const bytes = contentsOf(`media-${++this.#words}`, this.random.pick(SIZES));
    if (kind === "save") {
      writeFileSync(`${home}/download`, bytes);
      renameSync(`${home}/download`, file);
      this.#files.set(path, bytes);
    } else if (kind === "overwrite") {
      try {
        writeFileSync(file, bytes);
      } finally {
        // A full disk takes only a part.
        if (existsSync(file)) this.#files.set(path, bytes.subarray(0, Deno.statSync(file).size));
      }
    } else {
      const old = this.#files.get(path);
      if (old === undefined) return "is absent";
      if (kind === "remove") rmSync(file);
      else renameSync(file, `${home}/media/${target}`);
      this.#files.delete(path);
      if (kind === "rename") this.#files.set(target, old);
    }
    this.diary.count("changes of large files");
    return kind === "rename" ? `to ${target}` : stateOf(this.#files.get(path));
  }

  /** A read may fail, or give an earlier version. But a snapshot never mixes versions, even if the file is overwritten. */
  async #read({ node, name, troubles }: Machine, path: string): Promise<string> {
    await using tree = await node.tree();
    const moment = `${new Date(Date.now() - 1000).toISOString().slice(0, 19)}Z`;
    const bytes = await tree.readFile(`/snap/${VOLUME}/${moment}/${path}`);
    const startsWith = (word: string, part: Uint8Array) =>
      digestOf(contentsOf(word, part.length)) === digestOf(part);
    const words = Array.from({ length: this.#words }, (_, i) => `media-${i + 1}`);
    if (!words.some((word) => startsWith(word, bytes.subarray(0, 16)) && startsWith(word, bytes))) {
      troubles.push(`${name} read ${digestOf(bytes)} from ${path}, which nobody has written`);
    }
    this.diary.count("reads of large files");
    return digestOf(bytes);
  }

  #problemsIn(root: string): string[] {
    const tree = treeIn(root);
    const paths = new Set([
      ...this.#files.keys(),
      ...tree.keys().filter((path) => /^\w+\/\d\.mp4$/.test(path)),
    ]);
    return [...paths].flatMap((path) => {
      const [found, wanted] = [tree, this.#files].map((files) => stateOf(files.get(path)));
      return found === wanted ? [] : [`${root}/${path} is ${found}, and should be ${wanted}`];
    });
  }

  #anyPathOf({ name }: Machine): string {
    return `${name}/${this.random.below(FILES)}.mp4`;
  }
}
