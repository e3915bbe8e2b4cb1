/** One machine's volume that is several times larger than its bound, with the rest in a bucket. */
import { O, reasonOf, type Tree, writeAll } from "../../9p/mod.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";
import { isEvicted } from "../../faces/client/files/mod.ts";
import type { Random } from "../fuzz/random.ts";
import { within } from "../support/slowness.ts";
import type { Bucket } from "./bucket.ts";
import { mustBecomeNone, mustBeNone } from "./checks.ts";
import { contentsOf, digestOf } from "./contents.ts";
import type { Machine } from "./machine.ts";
import type { Vault } from "./vault.ts";

const BOUND_BYTES = 8e6;
const FILES = 12;
const SIZES = [30_000, 700_000, 2e6, 3e6];
/** Few, so that new files often have the chunks of evicted or freed ones. */
const WORDS = 30;
const WORK = { save: 10, read: 6, purge: 1, sync: 1, killWorker: 1 };
/** A writer may wait for the bucket until the round ends, so it hangs up. */
const TIMEOUT_MS = 15_000;

export class Archive {
  /** The digests that each file may have: the acknowledged one, and those of saves that failed since. */
  readonly #files = new Map<string, string[]>();
  #snapshot = new Map<string, string[]>();
  #saves = 0;
  #reads = 0;

  constructor(
    readonly machine: Machine,
    readonly bucket: Bucket,
    readonly vault: Vault,
    readonly random: Random,
    readonly count: (name: string) => void,
  ) {}

  async begin(): Promise<void> {
    const { node } = this.machine;
    await node.run("volume", "create", "archive");
    await node.run("vault", "add", "archive", ...this.bucket.words);
    await node.run("volume", "cache", "archive", `${BOUND_BYTES / 1e6}MB`);
    await using tree = await node.tree();
    for (let i = 0; i < FILES; i++) {
      await this.#save(tree, `file${i}`, contentsOf(`${i}`, SIZES[i % SIZES.length]));
    }
    await this.#takeSnapshot(tree);
  }

  /** One step, which may fail, but never reads wrong bytes. Returns a line for the log. */
  async work(): Promise<string> {
    const { random } = this;
    const kind = random.weighted(WORK);
    const name = `file${random.below(FILES)}`;
    const word = `${random.below(WORDS)}`;
    const size = random.pick(SIZES);
    await using tree = await this.#connect();
    if (tree === undefined) return "is down";
    const acts: Record<typeof kind, () => Promise<unknown>> = {
      save: () => this.#save(tree, name, contentsOf(word, size)),
      read: async () => {
        const wasEvicted = await isEvicted(tree, `/vol/archive/${name}`);
        this.machine.troubles.push(
          ...await wrongFiles(tree, "/vol/archive", [[name, this.#files.get(name)!]]),
        );
        if (wasEvicted) this.count("reads from the bucket");
      },
      purge: () => tree.writeFile("/ctl", "volume purge archive /"),
      sync: () => this.machine.node.try("vault", "sync", "archive"),
      killWorker: () => tree.writeFile("/proc/state-archive/ctl", "kill"),
    };
    return `${kind} ${name} ${word} ${size}: ${
      await within(TIMEOUT_MS, acts[kind]().then(() => "done", reasonOf)) ?? "given up"
    }`;
  }

  /** Reads the snapshot's next file. It runs beside `work`, which spends most of an outage waiting. */
  async readSnapshot(): Promise<void> {
    await using tree = await this.#connect();
    const name = `file${this.#reads++ % FILES}`;
    if (tree === undefined) return;
    await wrongFiles(tree, "/snap/archive/kept", [[name, this.#snapshot.get(name)!]]).then((wrong) => {
      this.machine.troubles.push(...wrong);
      this.count("reads of a bounded snapshot");
    }, () => this.count("failed reads of a bounded snapshot"));
  }

  /** Ends the bucket's faults. The node, and a restore in another home, must then have the files and the snapshot. */
  async check(): Promise<void> {
    const { node } = this.machine;
    const { rescuer, key } = this.vault;
    this.bucket.set("none");
    await using tree = await node.tree();
    await mustBecomeNone("The bounded volume lacks writes", () => this.#wrongIn(tree, "archive"));
    await mustBecomeNone("The cache exceeds its bound", async () => {
      const { cache, packBytes } = await volumeOf(tree, "archive");
      const isHealthy = !cache!.trouble && !cache!.areWritersWaiting && packBytes < 1.5 * BOUND_BYTES;
      return isHealthy ? [] : [JSON.stringify({ ...cache, packBytes })];
    });
    for (const { name } of await Array.fromAsync(tree.list("/vol/archive"))) {
      if (!this.#files.has(name)) await tree.remove(`/vol/archive/${name}`);
    }
    // The vault's own update may be reading the volume.
    await mustBecomeNone(
      "The purge fails",
      () => tree.writeFile("/ctl", "volume purge archive /").then(() => []),
    );
    await node.run("vault", "sync", "archive");
    await rescuer.run("vault", "restore", "archive", ...this.bucket.words, "--key", key, "--as", "restored");
    await using restored = await rescuer.tree();
    mustBeNone("The bucket lacks writes", await this.#wrongIn(restored, "restored"));
    for (const line of ["unmount /vol/restored", "volume rm restored"]) {
      await restored.writeFile("/ctl", line);
    }
    await tree.writeFile("/ctl", "snapshot rm archive kept");
    await this.#takeSnapshot(tree);
  }

  #connect(): Promise<Tree | undefined> {
    return Promise.try(() => this.machine.node.tree()).catch(() => undefined);
  }

  async #save(tree: Tree, name: string, bytes: Uint8Array): Promise<void> {
    const part = `/vol/archive/new${this.#saves++}`;
    const digest = digestOf(bytes);
    await tree.writeFile(part, "");
    await using file = await tree.open(part, O.WRONLY);
    await writeAll(file, 0, bytes);
    await file.fsync();
    this.#files.get(name)?.push(digest);
    await tree.rename(part, `/vol/archive/${name}`);
    await file.fsync();
    this.#files.set(name, [digest]);
    this.count("saves within a bound");
  }

  async #takeSnapshot(tree: Tree): Promise<void> {
    await tree.writeFile("/ctl", "snapshot create archive kept");
    this.#snapshot = structuredClone(this.#files);
  }

  async #wrongIn(tree: Tree, volume: string): Promise<string[]> {
    return [
      ...await wrongFiles(tree, `/vol/${volume}`, this.#files),
      ...await wrongFiles(tree, `/snap/${volume}/kept`, this.#snapshot),
    ];
  }
}

async function wrongFiles(
  tree: Tree,
  folder: string,
  files: Iterable<[string, string[]]>,
): Promise<string[]> {
  const wrong: string[] = [];
  for (const [name, digests] of files) {
    const digest = digestOf(await tree.readFile(`${folder}/${name}`));
    if (!digests.includes(digest)) wrong.push(`${folder}/${name} has ${digest}, not ${digests.join(" or ")}`);
  }
  return wrong;
}
