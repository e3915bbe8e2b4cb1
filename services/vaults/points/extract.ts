import { dropInherited } from "../../../9p/client/copy/keep.ts";
import type { CopyFile, CopySide } from "../../../9p/client/copy/side.ts";
import { S } from "../../../9p/qid.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import { type Entry, isFolder, unpackEntry } from "../archive/entry.ts";
import { ContentsLost, contentsOf, descriptorOf } from "./file_contents.ts";
import type { RestorePoints } from "./restore_points.ts";
import { checkTarget, parentOf } from "./check_target.ts";
import { isAcl } from "../../../lib/rights/mod.ts";
import { hasUnknownRights, restoredEntry, type Trust, userAttributesOf } from "../archive/restored_entry.ts";
import { setAttributes } from "./set_attributes.ts";
import { PART_PREFIX, partName } from "./part_name.ts";
import { SmallFileWriter } from "./small_file_writer.ts";

/** After these, every further file would fail too. */
const FATAL: readonly number[] = [Errno.ENOSPC, Errno.EDQUOT, Errno.EROFS, Errno.EHOSTUNREACH];

/** Fewer files are written before a Worker would have started. */
const MANY_FILES = 500;

export interface ExtractOptions {
  /** A folder that exists. Each file gets its whole path of the volume below it. */
  readonly side: CopySide;
  readonly folder: string;
  readonly trust: Trust;
  /** For a part of a point: the entries of the folders above it. They apply to those that the restore creates. */
  readonly parents?: ReadonlyMap<string, Uint8Array>;
  readonly signal: AbortSignal;
  onProgress(bytes: number, bytesAll: number): void;
}

export interface Extracted {
  /** These are in the folder now, also from an earlier attempt. */
  files: number;
  bytes: number;
  readonly failures: { readonly path: string; readonly reason: string }[];
  /** For each attribute that could not be set, such as `its owner alice`, the number of files. */
  readonly lost: Map<string, number>;
  /** The number of names for which the point has no rights. */
  unknownRights: number;
  /** The target folder has other files too, and so did not get the rights of the backed-up folder. */
  hasKeptTop?: boolean;
}

/**
 * Writes the entries of a restore point as files. It never replaces one, follows no symbolic link, and gives a file its name only
 * when it is complete. Running it again goes on where it stopped.
 */
export async function extractPoint(
  points: RestorePoints,
  entries: ReadonlyMap<string, Uint8Array>,
  options: ExtractOptions,
): Promise<Extracted> {
  const extraction = new Extraction(points, options, await checkTarget(points, entries, options));
  await extraction.run(entries);
  return extraction.result;
}

class Extraction {
  readonly result: Extracted = { files: 0, bytes: 0, failures: [], lost: new Map(), unknownRights: 0 };
  /** The paths that are known to be real folders, and whether each was there before. */
  readonly #folders = new Map([["", true]]);
  /** The first name of each file that has several. */
  readonly #linked = new Map<string, string>();
  /** The modes of existing read-only folders, which are writable during the restore. */
  readonly #readOnly = new Map<string, number>();
  #bytesAll = 0;
  /** The target has ACLs, which new files would inherit. */
  #inheritsAcls = false;

  constructor(
    readonly points: RestorePoints,
    readonly options: ExtractOptions,
    readonly present: ReadonlySet<string>,
  ) {}

  async run(entries: ReadonlyMap<string, Uint8Array>): Promise<void> {
    const chunks = await this.points.vault.chunks();
    const folders: string[] = [];
    const files: { path: string; pack: number; offset: number }[] = [];
    for (const [path, packed] of entries) {
      const entry = unpackEntry(packed);
      const { id } = descriptorOf(entry);
      const location = id && chunks.placesOf(id)[0];
      if (!isFolder(entry)) {
        files.push({ path, pack: location?.pack.number ?? 0, offset: location?.offset ?? 0 });
      } else if (path !== "") folders.push(path);
      this.#bytesAll += entry.size;
    }
    const entryAt = (path: string) =>
      this.#restored(unpackEntry(entries.get(path) ?? this.options.parents!.get(path)!));
    const top = await this.#topEntry(entries);
    await this.#lookForAcls("");
    for (const path of folders.sort()) await this.#attempt(path, () => this.#makeFolder(path));
    using small = files.length >= MANY_FILES ? this.#smallFileWriter() : undefined;
    // In the order of the packs, so that each is fetched once.
    for (const { path } of files.sort((a, b) => a.pack - b.pack || a.offset - b.offset)) {
      await this.#attempt(path, async () => {
        const entry = entryAt(path);
        const isInNewFolder = this.#folders.get(parentOf(path)) === false;
        if (isInNewFolder && !this.#inheritsAcls && await small?.add(path, entry)) return;
        // On a disk that ignores case, the Worker could take this name between its check and its rename.
        await small?.drain();
        await this.#restore(path, entry);
      });
    }
    await small?.drain();
    for (const [path, mode] of this.#readOnly) await this.#attempt(path, () => this.#setMode(path, mode));
    for (const [path, packed] of this.options.parents ?? []) {
      if (this.#folders.get(path) === false && isFolder(unpackEntry(packed))) folders.push(path);
    }
    // Last and from the inside out, since a mode may take away the right to enter or write.
    for (const path of folders.sort().reverse().filter((path) => this.#folders.has(path))) {
      await this.#attempt(path, () => this.#setAttributesAt(this.options.folder + path, entryAt(path)));
    }
    if (top) await ignoreErrno(["EPERM"], this.#setAttributesAt(this.options.folder, top));
  }

  #smallFileWriter(): SmallFileWriter | undefined {
    const { side, folder } = this.options;
    if (side.isRemote) return undefined;
    return new SmallFileWriter(this.points, {
      folder,
      onWritten: (entry) => this.#count(entry),
      retry: (path, entry) => this.#attempt(path, () => this.#restore(path, entry)),
    });
  }

  async #attempt(path: string, act: () => Promise<unknown>): Promise<void> {
    this.options.signal.throwIfAborted();
    try {
      if (!/^(\/(?!\.\.?(\/|$))[^/\0]+)+$/.test(path)) {
        throw new NineError("EINVAL", "No file can have this path");
      }
      await act();
    } catch (thrown) {
      if (this.options.signal.aborted || FATAL.includes(errnoOf(thrown))) throw thrown;
      this.result.failures.push({ path, reason: reasonOf(thrown) });
    }
  }

  /** Returns whether the folder was there before. */
  async #makeFolder(path: string): Promise<boolean> {
    const { side, folder } = this.options;
    if (this.#folders.has(path)) return this.#folders.get(path)!;
    await this.#makeFolder(parentOf(path));
    const found = await side.stat(folder + path);
    if (found && !isFolder(found)) throw inTheWay(folder + path);
    if (!found) await side.make(folder + path, { mode: S.IFDIR | 0o700 });
    else await this.#lookForAcls(path);
    if (found && !(found.mode & 0o200)) {
      // Another user's folder stays as it is, and each file that does not get in is reported.
      const opening = this.#setMode(path, found.mode | 0o200).then(() =>
        this.#readOnly.set(path, found.mode)
      );
      await ignoreErrno(["EPERM", "EACCES"], opening);
    }
    this.#folders.set(path, found !== undefined);
    return found !== undefined;
  }

  async #setMode(path: string, mode: number): Promise<void> {
    await using file = await this.options.side.file(this.options.folder + path);
    await file.change({ mode: mode & 0o7777 });
  }

  async #restore(path: string, entry: Entry): Promise<void> {
    const { side, folder, trust } = this.options;
    const mayBeBegun = await this.#makeFolder(parentOf(path));
    const target = folder + path;
    const type = entry.mode & S.IFMT;
    const link = entry.link &&
      `${entry.link} ${entry.mode} ${entry.uid} ${entry.content?.toHex()} ${entry.target}`;
    const mayBeForged = trust.isForeign || trust.hasOtherWriters && !side.isRemote;
    const isPresent = this.present.has(path);
    if (!isPresent && await side.stat(target)) throw inTheWay(target);
    if (!isPresent && !await this.#linkTo(this.#linked.get(link), target)) {
      if (type === S.IFREG) await this.#writeFile(target, entry, mayBeBegun);
      else if (mayBeForged && (type === S.IFBLK || type === S.IFCHR)) {
        throw new NineError(
          "EPERM",
          "A device is not restored from an untrusted point, or from a volume that other nodes could write",
        );
      } else {
        await side.make(target, { mode: type | 0o600, rdev: entry.rdev, target: entry.target || undefined });
        await this.#setAttributesAt(target, entry);
      }
    }
    if (link) this.#linked.getOrInsert(link, target);
    this.#count(entry);
  }

  #count({ size }: Entry): void {
    this.result.files++;
    this.options.onProgress(this.result.bytes += size, this.#bytesAll);
  }

  /** False if there is no first name yet, or the disk has no hard links. */
  async #linkTo(first: string | undefined, target: string): Promise<boolean> {
    if (first === undefined) return false;
    try {
      await this.options.side.link(first, target);
      return true;
    } catch {
      this.#noteLost("its hard link");
      return false;
    }
  }

  async #writeFile(target: string, entry: Entry, mayBeBegun: boolean): Promise<void> {
    const { side, signal, onProgress } = this.options;
    const part = partName(target, "new");
    const earlier = partName(target, "earlier");
    const begunBytes = mayBeBegun ? await this.#keepLonger(part, earlier) : undefined;
    try {
      await using begun = begunBytes ? await side.source(earlier, begunBytes) : undefined;
      await using file = await side.create(part, 0o600);
      const { id, depth, size } = descriptorOf(entry);
      let done = this.result.bytes;
      await file.write(contentsOf(this.points, entry, begun), {
        size,
        isSparse: id === undefined || depth > 0,
        signal,
        onWritten: (bytes) => onProgress(done += bytes, this.#bytesAll),
      });
      await this.#setAttributes(file, entry);
    } catch (thrown) {
      if (thrown instanceof ContentsLost) await ignoreErrno(["ENOENT"], side.remove(part));
      throw thrown;
    }
    if (begunBytes !== undefined) await side.remove(earlier);
    await side.rename(part, target).catch(async (thrown) => {
      await side.remove(part);
      throw thrown;
    });
  }

  /** Of the parts that interrupted attempts have left, keeps the longer as `earlier`. Returns its size. */
  async #keepLonger(part: string, earlier: string): Promise<number | undefined> {
    const { side } = this.options;
    const kept = await side.stat(earlier);
    const last = await side.stat(part);
    if (last && last.size > (kept?.size ?? 0)) {
      await side.rename(part, earlier);
      return last.size;
    }
    if (last) await side.remove(part);
    return kept?.size;
  }

  async #setAttributesAt(target: string, entry: Entry): Promise<void> {
    await using file = await this.options.side.file(target);
    await this.#setAttributes(file, entry);
  }

  async #setAttributes(file: CopyFile, entry: Entry): Promise<void> {
    if (this.#inheritsAcls && (entry.mode & S.IFMT) !== S.IFLNK) await dropInherited(file);
    await setAttributes(file, entry, (what) => this.#noteLost(what));
  }

  /** The entry with the rights that its file gets. A volume gets those that it had, since it can hold no ACLs. */
  #restored(entry: Entry): Entry {
    const { trust, side } = this.options;
    if (side.isRemote) {
      return trust.isForeign
        ? { ...entry, mode: entry.mode & ~0o6000, xattrs: userAttributesOf(entry) }
        : entry;
    }
    if (hasUnknownRights(entry, trust)) this.result.unknownRights++;
    return restoredEntry(entry, trust, (what) => this.#noteLost(what));
  }

  /** The entry for the target folder itself. A folder that has other files too, such as /tmp, keeps its rights. */
  async #topEntry(entries: ReadonlyMap<string, Uint8Array>): Promise<Entry | undefined> {
    const { side, folder, trust } = this.options;
    const top = entries.has("") ? unpackEntry(entries.get("")!) : undefined;
    if (typeof top?.rights !== "object" || side.isRemote || trust.isForeign) return undefined;
    for await (const { name } of side.entries(folder)) {
      if (entries.has(`/${name}`) || name.startsWith(PART_PREFIX) || name === "lost+found") continue;
      this.result.hasKeptTop = true;
      return undefined;
    }
    // The files may rely on the top to keep other users out. A failure is reported when the top gets its mode.
    await using file = await side.file(folder);
    await file.change({ mode: 0o700 }).catch(() => {});
    return this.#restored(top);
  }

  /** Call for each folder that was there before. */
  async #lookForAcls(path: string): Promise<void> {
    const { side, folder } = this.options;
    if (side.isRemote || this.#inheritsAcls) return;
    await using file = await side.file(folder + path);
    if ((await file.xattrs()).keys().some(isAcl)) this.#inheritsAcls = true;
  }

  #noteLost(what: string): void {
    this.result.lost.set(what, (this.result.lost.get(what) ?? 0) + 1);
  }
}

function inTheWay(target: string): NineError {
  return new NineError(
    "EEXIST",
    `${target} exists by now, as on a disk that ignores case: restore it elsewhere with --path`,
  );
}
