import { createHash } from "node:crypto";
import { basename, dirname, join, relative } from "node:path";
import type { Tree } from "../../9p/mod.ts";
import type { FolderSpec, FolderStatus, IncomingChange, RunningFolder } from "../folders/sync/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import {
  backOffMs,
  ignoreErrno,
  isPresent,
  isWithin,
  NineError,
  reasonOf,
  replaceFile,
} from "../../os/mod.ts";
import { describeChange } from "./describe_change.ts";
import { filesInTheWay, moveIntoHistory } from "./in_the_way.ts";
import { type LinkPaths, pathsOf } from "./link_paths.ts";
import type { LinkConfig } from "./settings.ts";
import { MACHINE, makeParents, treeSide } from "./sides.ts";
import { conflictsIn } from "../../faces/client/conflicts/mod.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";

const RETRY = { firstMs: 200, lastMs: 5000 };
const RECHECK_MS = 1000;
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;
/** More changes wait for the next approval. */
const WAITING_MAX = 10_000;
/** Changes beyond so many lines of diff wait for the next approval, so that none is approved unseen. */
const DIFF_LINES_MAX = 20_000;

/** The parts of the node that a link needs. */
export interface LinkHost {
  /** A client of the node's owner. */
  tree(): Promise<Tree>;
  /** Has a file for each link whose first sync is done. */
  readonly markers: string;
  readonly folders: { start(spec: FolderSpec): Promise<RunningFolder>; forget(name: string): Promise<void> };
  /** Throws the reason if the link cannot start now. */
  checkReady(link: LinkConfig): void;
  makeHistoryVolume(): Promise<void>;
  /** Lets a recipe's present text read outside its place. With `isFirstOnly`, only if it has no earlier approved text. */
  approveRecipe(path: string, isFirstOnly: boolean): Promise<void>;
  report(file: string, thrown: unknown): void;
}

export interface LinkStatus extends LinkConfig {
  readonly source: string;
  /** `pending`: changes wait for an approval. `waiting`: the link cannot start yet. */
  readonly state: FolderStatus["state"] | "pending" | "waiting";
  readonly reason?: string;
  readonly pending: number;
  /** Where the files that were in the way are, if this run of the node has moved any. */
  readonly replaced?: { readonly files: number; readonly at: string };
}

/** The changes of one link that wait. `token` approves exactly these. */
export interface Review {
  readonly file: string;
  readonly token: string;
  readonly changes: readonly { readonly file: string; readonly diff: readonly string[] }[];
  readonly more: number;
}

/** One file or folder of `links:`, on the engine of plain folders. */
export class Link {
  readonly paths: LinkPaths;
  readonly #host: LinkHost;
  readonly #steps = new Serial();
  #folder: RunningFolder | undefined;
  #failure: string | undefined;
  #failures = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #recheck: ReturnType<typeof setTimeout> | undefined;
  #isStopped = false;
  /** Adding a link approves the files that it finds. */
  #isFirst = false;
  #replaced = 0;
  #waiting = new Map<string, IncomingChange>();
  #reviewed: { readonly token: string; readonly keys: readonly string[] } | undefined;
  #approved = new Set<string>();

  constructor(public config: LinkConfig, host: LinkHost) {
    this.paths = pathsOf(config);
    this.#host = host;
  }

  /** For `/status`. */
  get lastError(): string | undefined {
    const count = this.#waiting.size;
    if (count > 0) return `${count === 1 ? "a change waits" : `${count} changes wait`} for lux9 link approve`;
    return this.#failure ?? this.#folder?.trouble;
  }

  /** Approves the present text of the link's recipe. */
  async approveRecipe(): Promise<void> {
    // A recipe that comes later is approved when the link first reads it.
    await ignoreErrno(["ENOENT"], this.#host.approveRecipe(this.config.recipe!, false));
  }

  /** Starts the link if it has not started, and renews a recipe's output. Never rejects: it tries again by itself. */
  advance(): Promise<void> {
    return this.#steps.run(async () => {
      if (this.#isStopped) return;
      clearTimeout(this.#retry);
      try {
        if (!this.#folder) this.#host.checkReady(this.config);
        if (this.config.recipe !== undefined) await this.#storeOutput();
        if (!this.#folder) await this.#start();
        if (this.#isFirst) await this.#endFirstSync();
        this.#failure = undefined;
        this.#failures = 0;
      } catch (thrown) {
        if (reasonOf(thrown) !== this.#failure) this.#host.report(this.paths.source, thrown);
        this.#failure = reasonOf(thrown);
        this.#retry = setTimeout(() => this.advance(), backOffMs(RETRY, ++this.#failures));
      }
    });
  }

  /** Compares both sides now. */
  async refresh(): Promise<void> {
    await this.advance();
    await this.#steps.run(() => this.#scan());
  }

  async status(): Promise<LinkStatus> {
    const folder = await this.#folder?.status();
    const pending = this.#waiting.size;
    const state = pending > 0
      ? "pending"
      : this.#failure !== undefined
      ? (folder ? "failing" : "waiting")
      : this.#isFirst || !folder
      ? "syncing"
      : folder.state;
    return {
      ...this.config,
      source: this.paths.source,
      state,
      reason: this.lastError ?? folder?.reason ??
        await this.#conflict().catch((thrown) => `cannot look for conflicts: ${reasonOf(thrown)}`),
      pending,
      ...this.#replaced > 0 && { replaced: { files: this.#replaced, at: this.paths.kept } },
    };
  }

  async review(): Promise<Review> {
    await this.refresh();
    const side = treeSide(await this.#host.tree());
    const waiting = new Map(this.#waiting);
    const paths = [...waiting.keys()].sort();
    const changes: Review["changes"][number][] = [];
    for (let lines = 0; changes.length < paths.length && lines < DIFF_LINES_MAX;) {
      const below = this.#below(paths[changes.length]);
      const diff = await describeChange(
        [MACHINE, this.paths.file + below],
        [side, this.paths.stored + below],
      );
      changes.push({ file: this.config.file + below, diff });
      lines += diff.length;
    }
    const keys = paths.slice(0, changes.length).map((path) => keyOf(waiting.get(path)!));
    const token = createHash("sha256").update(keys.join("\n")).digest("hex").slice(0, 32);
    this.#reviewed = { token, keys };
    return { file: this.config.file, token, changes, more: paths.length - changes.length };
  }

  /** Lets the reviewed changes through. A file that has changed again since then waits again. */
  approve(token: string): Promise<void> {
    return this.#steps.run(async () => {
      if (this.#reviewed?.token !== token) {
        throw new NineError(
          "ESTALE",
          `${this.config.file} has other changes by now: run lux9 link approve again`,
        );
      }
      this.#approved = new Set(this.#reviewed.keys);
      try {
        await this.#scan();
        // A large deletion that was approved needs no confirmation as well.
        const { deletions } = await this.#folder?.status() ?? {};
        if (deletions && deletions.folder > 0 && deletions.tree === 0) await this.#folder?.confirm();
      } finally {
        this.#approved.clear();
      }
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    // This ends a long scan, which the steps would wait for.
    await this.#folder?.stop();
    await this.#steps.idle;
    clearTimeout(this.#retry);
    clearTimeout(this.#recheck);
    await this.#folder?.stop();
    this.#folder = undefined;
  }

  /** The losing side of a conflict lies beside the link, on the machine or in the volume, so it is not synced. */
  async #conflict(): Promise<string | undefined> {
    const { file, stored } = this.paths;
    const entries = await ignoreErrno(["ENOENT", "ENOTDIR"], Array.fromAsync(Deno.readDir(dirname(file)))) ??
      [];
    const aside = entries.find(({ name }) => name.startsWith(`${basename(file)}.conflict-`));
    if (aside) return `your edit was set aside as ${aside.name}: take what you need from it, and remove it`;
    const side = treeSide(await this.#host.tree());
    const names = await ignoreErrno(["ENOENT", "ENOTDIR"], side.list(dirname(stored))) ?? [];
    const beside = names.find((name) => name.startsWith(`${basename(stored)}.conflict-`));
    const lost = beside ? join(dirname(stored), beside) : await this.#conflictInside();
    return lost && `an edit was set aside as ${lost}: see lux9 conflicts`;
  }

  /** Conflict files in a linked folder are synced, so its volume lists them. */
  async #conflictInside(): Promise<string | undefined> {
    const { stored } = this.paths;
    const tree = await this.#host.tree();
    if (!this.#folder || (await treeSide(tree).find(stored))?.kind !== "directory") return undefined;
    for (const { name, at } of await volumesOf(tree)) {
      const place = at.find((one) => isWithin(stored, one));
      if (place === undefined) continue;
      const paths = (await conflictsIn(tree, name)).map(({ path }) => join(place, relative(at[0], path)));
      const inside = paths.find((path) => isWithin(path, stored));
      if (inside) return inside;
    }
  }

  get #marker(): string {
    return join(this.#host.markers, this.paths.name);
  }

  async #start(): Promise<void> {
    const { name, file, stored, kept } = this.paths;
    const isFirst = !isPresent(this.#marker);
    if (isFirst) {
      // A first sync that was interrupted begins again.
      await this.#host.folders.forget(name);
      const tree = await this.#host.tree();
      for (const below of await filesInTheWay(tree, file, stored)) {
        await this.#host.makeHistoryVolume();
        await moveIntoHistory(tree, file + below, kept + below);
        this.#replaced++;
      }
      await Deno.mkdir(dirname(file), { recursive: true, mode: 0o700 });
      await makeParents(tree, stored);
    }
    this.#isFirst = isFirst;
    this.#folder = await this.#host.folders.start({
      name,
      folder: file,
      path: stored,
      isSingle: true,
      direction: this.config.recipe === undefined ? "both" : "receive-only",
      admit: (change) => this.#admit(change),
    });
  }

  async #endFirstSync(): Promise<void> {
    await this.#scan();
    if (this.#isStopped) return;
    const { state, reason } = await this.#folder!.status();
    if (state === "missing" || state === "failing") throw new NineError("EIO", reason ?? state);
    this.#isFirst = false;
    await replaceFile(this.#marker, `${this.paths.file}\n`);
  }

  async #scan(): Promise<void> {
    this.#waiting.clear();
    await this.#folder?.scan();
  }

  async #admit(change: IncomingChange): Promise<boolean> {
    const { path } = change;
    const isAdmitted = this.#isFirst && !await this.#opensPrivateFolder(change) || this.config.trusted ||
      this.#approved.has(keyOf(change)) ||
      await this.#isHarmless(change);
    if (isAdmitted) this.#waiting.delete(path);
    else if (this.#waiting.has(path) || this.#waiting.size < WAITING_MAX) this.#waiting.set(path, change);
    this.#recheckLater();
    return isAdmitted;
  }

  /** The files that only this machine has may rely on their folder to keep other users out. */
  async #opensPrivateFolder({ path }: IncomingChange): Promise<boolean> {
    const below = this.#below(path);
    const ours = await MACHINE.find(this.paths.file + below);
    if (ours?.kind !== "directory" || (ours.mode & 0o077) !== 0) return false;
    const theirs = await treeSide(await this.#host.tree()).find(this.paths.stored + below);
    return theirs?.kind === "directory" && (theirs.mode & 0o077) !== 0;
  }

  /** Times and `user.*` attributes run no code. Nor does an empty folder, and only below it can the engine name the files that wait. */
  async #isHarmless({ change, path }: IncomingChange): Promise<boolean> {
    if (change !== "mkdir" && change !== "attributes") return false;
    const below = this.#below(path);
    const ours = await MACHINE.find(this.paths.file + below);
    const theirs = await treeSide(await this.#host.tree()).find(this.paths.stored + below);
    if (theirs === undefined) return false;
    return change === "mkdir" ? !ours && (theirs.mode & 0o002) === 0 : ours?.mode === theirs.mode;
  }

  /** The engine does not tell when a change that waited is taken back. */
  #recheckLater(): void {
    if (this.#waiting.size === 0 || this.#isStopped) return;
    this.#recheck ??= setTimeout(async () => {
      await this.#steps.run(async () => {
        const { unsynced } = await this.#folder?.status() ?? {};
        if (unsynced && unsynced.count < this.#waiting.size) await this.#scan();
      }).catch(() => {
        // The folder's status has the failure, and the check is repeated.
      });
      this.#recheck = undefined;
      this.#recheckLater();
    }, RECHECK_MS);
  }

  /** The engine's paths begin with the link's own name. */
  #below(path: string): string {
    return path.slice(basename(this.paths.file).length);
  }

  /** The engine follows stored files only. The copy has the recipe's mode, less the readers that an input lacks. */
  async #storeOutput(): Promise<void> {
    const { source, stored } = this.paths;
    const tree = await this.#host.tree();
    // Adding a link approves the recipe that it finds, as it does files.
    const approving = this.#host.approveRecipe(this.config.recipe!, !this.config.trusted);
    const [bytes, recipe] = await Promise.all([
      approving.then(() => tree.readFile(source, OUTPUT_BYTES_MAX)),
      tree.stat(this.config.recipe!),
    ]).catch((thrown) => {
      throw new NineError("EIO", `the recipe ${this.config.recipe} gives no output: ${reasonOf(thrown)}`);
    });
    // Only now are all inputs known.
    const readers = (await tree.stat(source)).mode & 0o444;
    const mode = recipe.mode & (readers | readers >> 1 | readers >> 2) | 0o600;
    await this.#host.makeHistoryVolume();
    const found = await treeSide(tree).find(stored);
    const old = found && await tree.readFile(stored, OUTPUT_BYTES_MAX);
    if (found?.mode === mode && old?.length === bytes.length && old.every((byte, i) => byte === bytes[i])) {
      return;
    }
    await makeParents(tree, stored);
    await tree.writeFile(stored, bytes, mode);
    if (found && found.mode !== mode) await tree.setattr(stored, { mode });
  }
}

/** One approval covers all steps that bring a path to this state, such as a rename and then a write. */
function keyOf({ path, stamp }: IncomingChange): string {
  return JSON.stringify([path, stamp]);
}
