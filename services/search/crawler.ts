import {
  ABSENT_XATTR,
  Errno,
  errnoOf,
  NineError,
  O,
  type RemoteAttr,
  type RemoteFile,
  S,
  splitPath,
  type Tree,
  WATCHED_XATTR,
} from "../../9p/mod.ts";
import { isEvicted, isOutput, isPartName } from "../../faces/client/files/mod.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { joinPath } from "../../os/mod.ts";
import { documentReader, type FileText, plainText, TEXT_BYTES_MAX } from "./file_text.ts";
import { isStored, type MountPoint, namesToStored, stampOf } from "./mount_points.ts";
import { type Row, type SearchIndex, State } from "./search_index.ts";
import { coarseRacyMs } from "../../lib/time/racy_times.ts";
import { pause } from "../../lib/async/pause.ts";

/** A folder that has a file of this name is not entered. */
export const NO_INDEX = ".noindex";
const NOT_ENTERED = [".git", "node_modules"];
const FILES_AT_ONCE = 32;
const PATH_LENGTH_MAX = 4096;
const LARGE_BYTES = 1024 * 1024;
const LARGE_PAUSE_MS = 30_000;
const READ_MS_MAX = 60_000;
/** Above the limits of the translators, which should fail first. */
const DOCUMENT_MS_MAX = 600_000;

/** Compares the tree with the index, and brings the index up to date. It reads only files that have changed. */
export class Crawler {
  places: readonly MountPoint[] = [];
  /** Folders of the machine that the node watches, with their qid.path. A watch lasts as long as its fid. */
  readonly #watches = new Map<string, { id: number; fid: RemoteFile }>();
  /** A folder may be served twice, and one that was renamed has both paths for a moment. */
  readonly #watchedPaths = new Map<number, readonly string[]>();
  /** When large files were last read again, oldest first. */
  readonly #largeReadMs = new Map<string, number>();
  readonly #gone: Row[] = [];
  /** Paths whose changes nobody reports, or that could not be read for a passing reason. */
  readonly uncertain = new Set<string>();

  /** `onWritten` is called after each change of the index. It may throw to end the crawl. */
  constructor(
    readonly tree: Tree,
    readonly index: SearchIndex,
    readonly onWritten: () => Promise<void> | void,
  ) {}

  watchedPaths(dir: number): readonly string[] {
    return this.#watchedPaths.get(dir) ?? [];
  }

  /** Updates one name. A folder is entered if it is new, or with `isDeep`. */
  async update(path: string, isDeep: boolean): Promise<void> {
    if (path === "/") {
      return await this.#enter(path, this.tree.root, await this.#names(path, this.tree.root) ?? []);
    }
    const { dir, name } = splitPath(path);
    if (name === NO_INDEX) return await this.update(dir, true);
    if (dir !== "/" && this.index.get(dir)?.state !== State.ENTERED || !this.#isWanted(path)) return;
    const row = this.index.get(path);
    const walk = () => this.tree.root.walk(path.split("/").slice(1));
    if (await this.#visit(path, walk, row, true) === "folder") {
      await this.#visitFolder(path, walk, row, isDeep);
    }
  }

  /** Call after a round of updates. Until then, a renamed file without contents can take the text of its old name. */
  async dropGone(): Promise<void> {
    for (const row of this.#gone.splice(0)) {
      if (this.index.get(row.path)?.stamp === row.stamp) await this.#drop(row);
    }
  }

  /** Gives a waiting document to its translator. */
  async translate(row: Row): Promise<void> {
    const { path, stamp } = row;
    // A document is translated once, so its stamp must show every later change.
    const before = await this.#ask(this.tree.stat(path));
    if (!(before instanceof Failure) && coarseRacyMs(before) > 0) await pause(coarseRacyMs(before));
    const text = await isEvicted(this.tree, path) ? undefined : await this.#ask(
      documentReader(path)!(this.tree, path, AbortSignal.timeout(DOCUMENT_MS_MAX)),
    );
    // The translator went by the path. Another file's text must never stand under this stamp.
    const attr = await this.#ask(this.tree.stat(path));
    if (this.index.get(path)?.id !== row.id) return;
    this.index.remove(row);
    if (attr instanceof Failure || stampOf(attr) !== stamp) {
      this.uncertain.add(path);
      return;
    }
    if (text instanceof Failure) this.index.add(path, stamp, State.REFUSED);
    else this.index.add(path, stamp, stateOf(text), text?.text);
    await this.onWritten();
  }

  #isWanted(path: string): boolean {
    if (path.length > PATH_LENGTH_MAX || isPartName(splitPath(path).name)) return false;
    return isStored(this.places, path) || namesToStored(this.places, path).length > 0;
  }

  /** Updates anything but a folder. */
  async #visit(
    path: string,
    walk: () => Promise<RemoteFile>,
    row: Row | undefined,
    mayBeAbsent: boolean,
  ): Promise<"folder" | void> {
    const file = await this.#ask(walk());
    if (file instanceof Failure) return this.#failed(path, row, file);
    try {
      const attr = await this.#ask(file.getattr());
      if (attr instanceof Failure) return this.#failed(path, row, attr);
      // A recipe's output is computed when it is opened, and with the rights of its reader.
      if (attr.ctimeNsec <= 1 && await this.#ask(isOutput(this.tree, path)) === true) {
        return await this.#drop(row);
      }
      if (file.isDirectory) return "folder";
      const stamp = stampOf(attr);
      if (row?.state === State.DONE && attr.size > TEXT_BYTES_MAX && !documentReader(path)) {
        this.index.markCut(row);
      }
      if (row?.stamp === stamp && row.state !== State.UNREAD && row.state !== State.ABSENT) return;
      // A search must not make a copy with contents on demand fetch them all.
      if (mayBeAbsent && (attr.mode & S.IFMT) === S.IFREG && await this.#isAbsent(file)) {
        if (row?.stamp === stamp && row.state === State.ABSENT) return;
        const text = this.index.textLike(stamp);
        return await this.#replace(path, stamp, stateOf(text), text?.text);
      }
      if (row && row.state !== State.ENTERED && !documentReader(path) && this.#isTooSoon(path, attr.size)) {
        this.index.markUnread(row);
        this.uncertain.add(path);
        return;
      }
      const isRacy = coarseRacyMs(attr) > 0;
      const [state, text] = await this.#read(path, file, attr);
      if (isRacy && text !== undefined) {
        // The text can be found now, but it may change under this stamp, so the file is read once more.
        this.uncertain.add(path);
        return await this.#replace(path, stamp, State.UNREAD, text);
      }
      if (row?.stamp === stamp && state === row.state) return;
      await this.#replace(path, stamp, state, text);
    } finally {
      file.letGo();
    }
  }

  async #read(
    path: string,
    file: RemoteFile,
    { mode, size }: RemoteAttr,
  ): Promise<[state: number, text?: string]> {
    if ((mode & S.IFMT) !== S.IFREG || size === 0) return [State.DONE];
    if (documentReader(path)) return [State.WAITING];
    const late = new AbortController();
    using _timer = setTimeout(() => late.abort(), READ_MS_MAX);
    const text = await this.#ask(plainText(file, size, late.signal));
    if (!(text instanceof Failure)) return [stateOf(text), text.text];
    if (text.errno !== Errno.EACCES) this.uncertain.add(path);
    return [State.UNREAD];
  }

  async #isAbsent(file: RemoteFile): Promise<boolean> {
    return !(await this.#ask(file.getxattr(ABSENT_XATTR)) instanceof Failure);
  }

  async #visitFolder(
    path: string,
    walk: () => Promise<RemoteFile>,
    row: Row | undefined,
    isDeep: boolean,
  ): Promise<void> {
    const dir = await this.#ask(walk());
    if (dir instanceof Failure) return this.#failed(path, row, dir);
    try {
      const stamp = `${dir.qid.path}`;
      const isKnown = row?.stamp === stamp && row.state === State.ENTERED;
      if (isKnown && !isDeep) return;
      // The watch comes before the listing, so that no change falls between them.
      if (!NOT_ENTERED.includes(splitPath(path).name)) await this.#watch(path, dir);
      const names = await this.#ask(this.#names(path, dir));
      if (names instanceof Failure && names.errno !== Errno.EACCES) {
        return this.#failed(path, row, names);
      }
      if (names instanceof Failure || names === undefined) {
        if (row?.stamp !== stamp || row.state !== State.DONE) await this.#replace(path, stamp, State.DONE);
        return;
      }
      if (!isKnown) await this.#replace(path, stamp, State.ENTERED);
      await this.#enter(path, dir, names);
    } finally {
      dir.letGo();
    }
  }

  /** Undefined for a folder that is not to be entered. */
  async #names(path: string, dir: RemoteFile): Promise<string[] | undefined> {
    // Listing another node or a server may wait.
    if (!isStored(this.places, path)) return namesToStored(this.places, path);
    if (NOT_ENTERED.includes(splitPath(path).name)) return undefined;
    await using opened = await dir.clone();
    const names = await Array.fromAsync((await opened.open(O.RDONLY)).list(), ({ name }) => name);
    return names.includes(NO_INDEX) ? undefined : names;
  }

  async #enter(path: string, dir: RemoteFile, all: readonly string[]): Promise<void> {
    const rows = new Map(this.index.children(path).map((row) => [row.path, row]));
    const children = [...new Set(all)].map((name) => ({
      path: joinPath(path, name),
      walk: () => dir.walk([name]),
    }))
      .filter(({ path }) => this.#isWanted(path));
    const mayBeAbsent = await this.#isAbsent(dir);
    const kinds = await mapConcurrently(
      children,
      FILES_AT_ONCE,
      ({ path, walk }) => this.#visit(path, walk, rows.get(path), mayBeAbsent),
    );
    for (const [i, { path, walk }] of children.entries()) {
      if (kinds[i] === "folder") await this.#visitFolder(path, walk, rows.get(path), true);
      rows.delete(path);
    }
    for (const row of rows.values()) this.#gone.push(row);
  }

  async #watch(path: string, dir: RemoteFile): Promise<void> {
    const id = Number(dir.qid.path);
    if (!isStored(this.places, path) || this.#watches.get(path)?.id === id) return;
    const seconds = await this.#ask(dir.getxattr(WATCHED_XATTR));
    // In a volume, every change is an event of the node.
    if (!(seconds instanceof Failure) && seconds.length === 0) return;
    const fid = seconds instanceof Failure ? seconds : await this.#ask(dir.clone());
    if (fid instanceof Failure) {
      this.uncertain.add(path);
      return;
    }
    this.#unwatch(path);
    this.#watches.set(path, { id, fid });
    this.#watchedPaths.set(id, [...this.watchedPaths(id), path]);
  }

  #unwatch(path: string): void {
    const watch = this.#watches.get(path);
    if (!watch) return;
    watch.fid.letGo();
    this.#watches.delete(path);
    const others = this.watchedPaths(watch.id).filter((other) => other !== path);
    if (others.length > 0) this.#watchedPaths.set(watch.id, others);
    else this.#watchedPaths.delete(watch.id);
  }

  /** Reading a large log at each of its changes would keep the Worker busy, and no search would ever be complete. */
  #isTooSoon(path: string, size: number): boolean {
    if (size < LARGE_BYTES) return false;
    const now = performance.now();
    for (const [other, ms] of this.#largeReadMs) {
      if (now - ms < LARGE_PAUSE_MS) break;
      this.#largeReadMs.delete(other);
    }
    if (this.#largeReadMs.has(path)) return true;
    this.#largeReadMs.set(path, now);
    return false;
  }

  /** Only a name that is surely gone loses its row. */
  #failed(path: string, row: Row | undefined, { errno }: Failure): void {
    const gone: number[] = [Errno.ENOENT, Errno.ENOTDIR, Errno.EACCES];
    if (!gone.includes(errno)) this.uncertain.add(path);
    else if (row) this.#gone.push(row);
  }

  async #replace(path: string, stamp: string, state: number, text?: string): Promise<void> {
    // `translate` may have replaced the row since it was looked up.
    const old = this.index.get(path);
    if (old?.state === State.ENTERED) await this.#dropBelow(path);
    if (old) this.index.remove(old);
    this.index.add(path, stamp, state, text);
    await this.onWritten();
  }

  async #drop(row: Row | undefined): Promise<void> {
    if (!row) return;
    if (row.state === State.ENTERED) await this.#dropBelow(row.path);
    this.#unwatch(row.path);
    this.index.remove(this.index.get(row.path) ?? row);
    await this.onWritten();
  }

  async #dropBelow(dir: string): Promise<void> {
    for (let rows; (rows = this.index.someBelow(dir)).length > 0; await this.onWritten()) {
      for (const row of rows) {
        this.#unwatch(row.path);
        this.index.remove(row);
      }
    }
  }

  /** A request's result, or its failure. Throws if the connection has ended, since that says nothing about a file. */
  #ask<T>(request: Promise<T>): Promise<T | Failure> {
    return request.catch((thrown) => {
      if (this.tree.client.end) throw new NineError("ECONNRESET", "The node has closed the connection");
      return new Failure(errnoOf(thrown));
    });
  }
}

function stateOf(text: FileText | undefined): number {
  if (text === undefined) return State.ABSENT;
  return text.isCut ? State.CUT : State.DONE;
}

class Failure {
  constructor(readonly errno: number) {}
}
