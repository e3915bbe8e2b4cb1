import { createHash } from "node:crypto";
import { lstatSync, rmdirSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { writeAllSync } from "../../../lib/io/write_all.ts";
import {
  Errno,
  errnoOf,
  exists,
  ignoreErrnoSync,
  isWithin,
  NineError,
  removeQuietly,
} from "../../../os/mod.ts";
import { AT, c, errno, hasLibc } from "../../../os/libc/mod.ts";
import {
  type Copy,
  isInside,
  Journal,
  readJournal,
  readRecord,
  RECORD_NAME,
  writeRecord,
} from "./mirror_record.ts";

const PIECE_BYTES = 64 * 1024;
const utf8 = new TextEncoder();

type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface MirrorReport {
  written: number;
  removed: number;
  /** Copies of former outputs that somebody has edited. */
  readonly kept: string[];
}

/**
 * An ordinary folder with copies of the outputs at and below `top`. It replaces and removes only the files that it has
 * written itself, each by a rename, so that a web server never sends half a page. A pass is `begin`, `update` for each
 * good output, and `end`.
 */
export class Mirror {
  /** A hash, since the folder may be published, and a pipeline may have a secret argument. */
  readonly #source: string;
  #copies = new Map<string, Copy>();
  #report: MirrorReport = { written: 0, removed: 0, kept: [] };
  #isUnsaved = false;
  #temporaries = 0;
  readonly #journal: Journal;
  /** The files that equal an output in this pass, but are not recorded as copies. */
  unrecorded: string[] = [];

  constructor(readonly folder: string, readonly top: string) {
    this.#source = sourceOf(top);
    this.#journal = new Journal(folder);
  }

  /** The mode of a directory of the tree. A new folder is no more open than its source, as with `cp -r`. */
  modeOf: (path: string) => Promise<number> = () => Promise.resolve(0o777);

  /** Makes the folder for the copies of the directory `name`, and the missing ones above it. */
  async makeFolder(name = "."): Promise<void> {
    const missing: [folder: string, mode: number][] = [];
    for (let at = name; !exists(join(this.folder, at)); at = dirname(at)) {
      missing.unshift([join(this.folder, at), await this.modeOf(join(this.top, at)) & 0o777 | 0o700]);
      if (at === ".") break;
    }
    for (const [folder, mode] of missing) {
      Deno.mkdirSync(dirname(folder), { recursive: true });
      Deno.mkdirSync(folder, { recursive: true, mode });
    }
  }

  /** Removes the copies of former outputs. Those at and below `uncertain` stay. The report fills during the pass. */
  begin(outputs: readonly string[], uncertain: readonly string[]): MirrorReport {
    this.#journal.close();
    Deno.mkdirSync(this.folder, { recursive: true });
    this.#copies = readRecord(this.folder);
    this.#recover();
    this.unrecorded = [];
    this.#report = { written: 0, removed: 0, kept: [] };
    const names = outputs.map((path) => this.#nameOf(path));
    // A directory whose recipe has a mistake shows as one file, so the copies below an output stay too.
    const wanted = new Set([...names, ...uncertain.map((path) => this.#nameOf(path))]);
    const isWanted = (name: string): boolean => name !== "." && (wanted.has(name) || isWanted(dirname(name)));
    if (!outputs.includes(this.top) && !uncertain.includes(this.top)) {
      this.#removeAll((name) => !isWanted(name));
      this.#markLeftovers(isWanted, names.length);
    }
    this.#save();
    return this.#report;
  }

  /**
   * Copies an output, unless its copy is up to date. Without `hash`, the output has to be read to find that out. `readers` are
   * the read bits that the output's inputs have: the copy gives no right to anybody else.
   */
  async update(path: string, hash: string | undefined, contents: Pieces, readers = 0o444): Promise<void> {
    const name = this.#nameOf(path);
    if (!isInside(name)) throw new NineError("EINVAL", `${name} cannot be the name of a copy`);
    const target = join(this.folder, name);
    let present = this.#hashOf(name);
    if (present === NO_FILE) {
      this.#removeAll((below) => below !== name && isWithin(below, name));
      present = this.#hashOf(name);
    }
    // Equal contents are refused too: either project could later change or remove the other's page.
    if (present !== undefined && this.#isOfOtherProject(name, path)) {
      throw new NineError(
        "EEXIST",
        `${target} was copied from another path than ${this.top}: give each project its own folder. ` +
          "If the project was renamed, remove this file and run the command again",
      );
    }
    const modeMax = readers | readers >> 1 | readers >> 2;
    if (modeMax !== 0o777 && present !== undefined && present !== NO_FILE && this.#copies.has(name)) {
      const { mode } = lstatSync(target);
      if (mode & 0o777 & ~modeMax) Deno.chmodSync(target, mode & modeMax);
    }
    if (hash !== undefined && hash === present) return this.#confirm(name, hash);
    await this.makeFolder(dirname(name));
    const temporaryName = join(dirname(name), `.lux9-${Deno.pid}-${this.#temporaries++}`);
    const temporary = join(this.folder, temporaryName);
    this.#journal.add({ temporary: temporaryName, pid: Deno.pid });
    this.#isUnsaved = true;
    try {
      const fetched = await writePieces(temporary, contents, modeMax & 0o666);
      if (fetched === present) {
        removeQuietly(temporary);
        return this.#confirm(name, fetched);
      }
      if (!this.#copies.has(name) && stampOf(target) !== undefined) {
        throw new NineError(
          "EEXIST",
          `${target} exists, and lux9 compute did not write it: move it away or remove it`,
        );
      }
      this.#journal.add({ name, copy: { source: this.#source, hash: fetched } });
      Deno.renameSync(temporary, target);
      this.#set(name, { hash: fetched, stamp: stampOf(target) });
      this.#report.written++;
    } catch (thrown) {
      removeQuietly(temporary);
      throw thrown;
    }
  }

  /** Whether the folder has no copy of an output, by its record or in fact. */
  lacks(path: string): boolean {
    const name = this.#nameOf(path);
    return !this.#copies.has(name) || !exists(join(this.folder, name));
  }

  end(): void {
    this.#save();
  }

  /** The names of the copies in the folder, of any project, and of those that these outputs will get. */
  namesOfCopies(outputs: readonly string[]): string[] {
    const recorded = readRecord(this.folder);
    const begun = readJournal(this.folder).flatMap((intent) => "name" in intent ? [intent.name] : []);
    const isFree = (name: string) => !recorded.has(name) && stampOf(join(this.folder, name)) === undefined;
    return [...recorded.keys(), ...begun, ...outputs.map((path) => this.#nameOf(path)).filter(isFree)];
  }

  /** The copies of this project in the folders beside this one, such as a preview. Their names begin with `..`. */
  namesOfCopiesBeside(): string[] {
    const parent = dirname(resolve(this.folder));
    const names: string[] = [];
    for (
      const { name, isDirectory }
        of ignoreErrnoSync(["ENOENT", "EACCES"], () => [...Deno.readDirSync(parent)]) ??
          []
    ) {
      if (!isDirectory || name === basename(resolve(this.folder))) continue;
      const copies = ignoreErrnoSync(["EINVAL", "EACCES"], () => readRecord(join(parent, name)));
      if (!copies?.values().some(({ source }) => source === this.#source)) continue;
      for (const copy of [RECORD_NAME, ...copies.keys()]) names.push(join("..", name, copy));
    }
    return names;
  }

  /** Whether any copy of this project's outputs is still in the folder. */
  hasOwnCopies(): boolean {
    return this.#copies.entries().some(([name, { source }]) =>
      source === this.#source && stampOf(join(this.folder, name)) !== undefined
    );
  }

  /** Whether the folder has copies of this output, or of outputs below it. */
  hasCopies(path: string): boolean {
    return this.#copies.keys().some((name) => isWithin(name, this.#nameOf(path)));
  }

  /** The copies that were made for this project under another path, and that it no longer has. */
  leftovers(): string[] {
    return [...this.#copies]
      .filter(([, { successor }]) => successor === this.#source)
      .map(([name]) => join(this.folder, name))
      .filter((path) => stampOf(path) !== undefined);
  }

  /** After an interrupted pass: records the copies that it has finished, and removes its temporary files. */
  #recover(): void {
    for (const intent of readJournal(this.folder)) {
      this.#isUnsaved = true;
      if ("temporary" in intent) {
        if (!exists(`/proc/${intent.pid}`)) removeQuietly(join(this.folder, intent.temporary));
      } else if (this.#hashOf(intent.name) === intent.copy.hash) {
        this.#copies.set(intent.name, { ...intent.copy, stamp: stampOf(join(this.folder, intent.name)) });
      }
    }
  }

  /**
   * Another source that has written largely the same names is probably this project before a rename. Its other copies
   * are only reported, since it could also be a second project that shares the folder.
   */
  #markLeftovers(isWanted: (name: string) => boolean, outputCount: number): void {
    const foreign = this.#copies.entries().filter(([, { source }]) => source !== this.#source);
    for (const copies of Map.groupBy(foreign, ([, copy]) => copy.successor ?? copy.source).values()) {
      const others = copies.filter(([name]) => !isWanted(name));
      const shared = copies.length - others.length;
      if (shared === 0 || 2 * shared < Math.min(copies.length, outputCount)) continue;
      for (const [, copy] of others) copy.successor = this.#source;
      this.#isUnsaved = true;
    }
  }

  #isOfOtherProject(name: string, path: string): boolean {
    const source = this.#copies.get(name)?.source;
    if (source === undefined || source === this.#source) return false;
    // An output gets the same name whether the command is given its own path or its directory.
    return name !== basename(path) || ![path, dirname(path)].map(sourceOf).includes(source);
  }

  #nameOf(path: string): string {
    return path === this.top ? basename(path) : path.slice(this.top === "/" ? 1 : this.top.length + 1);
  }

  /** Of the file as it is now. Undefined if there is none. */
  #hashOf(name: string): string | undefined {
    const target = join(this.folder, name);
    const stamp = stampOf(target);
    if (stamp === undefined || stamp === NO_FILE) return stamp;
    const copy = this.#copies.get(name);
    return stamp === copy?.stamp ? copy.hash : hashFile(target);
  }

  /** The file has the right contents already. Somebody else's file stays theirs. */
  #confirm(name: string, hash: string): void {
    const copy = this.#copies.get(name);
    if (!copy) this.unrecorded.push(name);
    if (!copy || copy.hash === hash && copy.source === this.#source && !copy.successor) return;
    this.#set(name, { hash, stamp: stampOf(join(this.folder, name)) });
  }

  #removeAll(isObsolete: (name: string) => boolean): void {
    for (const [name, { source, hash }] of this.#copies) {
      if (source !== this.#source || !isObsolete(name)) continue;
      const present = this.#hashOf(name);
      this.#forget(name);
      if (present === undefined) continue;
      if (present === hash) this.#remove(name);
      else this.#report.kept.push(join(this.folder, name));
    }
  }

  #remove(name: string): void {
    Deno.removeSync(join(this.folder, name));
    this.#report.removed++;
    try {
      for (let dir = dirname(name); dir !== "."; dir = dirname(dir)) rmdirSync(join(this.folder, dir));
    } catch { /* The folder still has other files. */ }
  }

  #set(name: string, contents: Omit<Copy, "source">): void {
    this.#copies.set(name, { source: this.#source, ...contents });
    this.#isUnsaved = true;
  }

  #forget(name: string): void {
    this.#copies.delete(name);
    this.#isUnsaved = true;
  }

  #save(): void {
    this.#journal.close();
    if (this.#isUnsaved) writeRecord(this.folder, this.#copies);
    this.#isUnsaved = false;
  }
}

function sourceOf(top: string): string {
  return createHash("sha256").update(top).digest("hex").slice(0, 8);
}

/** In place of a stamp or hash, for a folder or a link. */
const NO_FILE = "no file";

/** The error that `lstatSync` makes for a missing file costs many times as much as the system call. */
function isMissing(path: string): boolean {
  if (!hasLibc()) return false;
  const name = utf8.encode(`${path}\0`);
  return c.faccessat(AT.FDCWD, name, 0, AT.SYMLINK_NOFOLLOW) !== 0 && errno() === Errno.ENOENT;
}

function stampOf(path: string): string | undefined {
  if (isMissing(path)) return undefined;
  try {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    return stats && (stats.isFile() ? `${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}` : NO_FILE);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.ENOTDIR) throw thrown;
  }
}

function hashFile(path: string): string {
  using file = Deno.openSync(path);
  const hash = createHash("sha256");
  const piece = new Uint8Array(PIECE_BYTES);
  for (let count; (count = file.readSync(piece)) !== null;) hash.update(piece.subarray(0, count));
  return hash.digest("hex");
}

/** Returns the hash of what it wrote, as the output may have changed since it was computed. */
async function writePieces(target: string, contents: Pieces, mode: number): Promise<string> {
  const hash = createHash("sha256");
  using file = Deno.openSync(target, { write: true, create: true, truncate: true, mode });
  for await (const piece of contents) {
    hash.update(piece);
    writeAllSync(file, piece);
  }
  return hash.digest("hex");
}
