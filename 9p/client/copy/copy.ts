import { isSameFile } from "../../identity.ts";
import { Errno, errnoOf, isWithin, NineError, reasonOf } from "../../../os/mod.ts";
import { type Qid, S } from "../../qid.ts";
import type { Change } from "../../server/file_server.ts";
import { splitPath } from "../path.ts";
import type { Source } from "../writing.ts";
import { CheckedSource } from "./checked_source.ts";
import { checkCopiedLink } from "./copied_link.ts";
import { dropInherited, keepAll } from "./keep.ts";
import { besidePath, join, type Listed, listTree } from "./listed.ts";
import { FIRST_BYTES, overwrite } from "./overwrite.ts";
import { replaceLarge } from "./replace_large.ts";
import { type CopyAttr, type CopyFile, type CopySink, takesHoles } from "./side.ts";
import { type CopyLocation, isLinkTo, isSameLocation } from "./same.ts";
import { pause } from "../../../lib/async/pause.ts";
import { Slots } from "../../../lib/async/slots.ts";
import { type FolderPair, SmallFiles } from "./small_files.ts";

/** The errors with which a server refuses a text. */
const REFUSALS: ReadonlySet<number> = new Set([Errno.EINVAL, Errno.EFBIG, Errno.EDQUOT]);

export interface CopyOptions {
  /**
   * The attributes that are preserved: `"mode"` the permission bits, `true` (the default) times as well,
   * `"all"` also owner, extended attributes and hard links, as `cp -a`. Without the owner no file stays
   * setuid or setgid.
   */
  readonly preserve?: boolean | "mode" | "all";
  /** Permission bits that new files do not get, where neither times nor more are kept: umask(2). Default: 0. */
  readonly umask?: number;
  /** Copies only contents: follows a symlink, and reads from a fifo. */
  readonly contentsOnly?: boolean;
  /** Replaces an existing target with a new file instead of overwriting it in place. */
  readonly replace?: boolean;
  /** A file whose name is taken in the target is left out, as by `cp -n`. */
  readonly skipsExisting?: boolean;
  /** Each file is made durable by itself, before it counts as copied. */
  readonly durable?: boolean;
  /** The source of the whole copy, if this is a part of it. Default: the source. */
  readonly top?: string;
  /** Files that are copied at a time. */
  readonly concurrency?: number;
  readonly onProgress?: (progress: Readonly<CopyResult>, path: string) => void;
  /** Called for each file once it is complete; for a directory, after its contents. */
  readonly onCopied?: (path: string, attr: CopyAttr) => void;
  /** Called for each directory created in the target, while it is empty. */
  readonly onDirectory?: (path: string) => void;
  /** Called for each file that could not be copied; the others go on. Absent: the first failure ends the copy. */
  readonly onError?: (path: string, thrown: unknown) => void;
  /** Called for each attribute that could not be preserved, such as `its owner alice`. */
  readonly onLost?: (path: string, what: string, reason: string) => void;
  /** A file that is written to during its copy is copied again, and fails in the end. One that only grows is copied as far as it went. */
  readonly needsOneVersion?: boolean;
  readonly signal?: AbortSignal;
}

/** Counters, running or final. */
export interface CopyResult {
  files: number;
  directories: number;
  /** Symbolic links, devices, fifos and sockets. */
  others: number;
  bytes: number;
  failed: number;
  /** Files that were copied without something that was to be kept. */
  lacking: number;
}

/** Work that has begun; `done` never rejects. (A bare promise of it would be waited for.) */
interface Begun {
  readonly done: Promise<void>;
}

const RECIPE_SUFFIX = ".fn";
const CONCURRENCY = 128;
/** Files of more than `FIRST_BYTES` at a time: each has megabytes under way. */
const LARGE_MAX = 8;
/** Attempts to copy a file that changes. From the third on, each waits `RETRY_MS` longer than the last. */
const TRIES_MAX = 4;
const RETRY_MS = 300;
/** A new file's permissions where none are to be kept. */
const FILE_MODE = 0o666;
const DIRECTORY_MODE = 0o777;
/** Errors of a create that may mean that the name exists: some servers check permissions first. */
const MAY_BE_THERE: ReadonlySet<number> = new Set([Errno.EEXIST, Errno.EROFS, Errno.EACCES, Errno.EPERM]);

/**
 * Copies a file, or a directory with all that is in it, to the path `target`. Directories that are there are filled up, files
 * get new contents, and keep their old ones if a quota refuses. A new file that fails is removed. Links are copied as links. A directory gets its own permissions and times once it is full.
 *
 * No file is copied onto itself and no directory into itself, by whatever names: that is EINVAL. Where it is not known whether
 * a file in the way is the source, it is replaced by a new one and never emptied.
 */
export async function copyTree(
  source: CopyLocation,
  target: CopyLocation,
  options: CopyOptions = {},
): Promise<CopyResult> {
  const copy = new Copy(source, target, options);
  return await copy.run();
}

/** Returns true if it has taken care of a file itself. It is asked about every file whose directory the target had before. */
export type Intercept = (source: CopyLocation, target: CopyLocation, attr: CopyAttr) => Promise<boolean>;

/** `copyTree` for the commands, which treat some files in their own way. */
export function copyTreeWith(
  intercept: Intercept,
  source: CopyLocation,
  target: CopyLocation,
  options: CopyOptions,
): Promise<CopyResult> {
  return new Copy(source, target, options, intercept).run();
}

class Copy {
  readonly #result: CopyResult = { files: 0, directories: 0, others: 0, bytes: 0, failed: 0, lacking: 0 };
  readonly #slots: Slots;
  readonly #largeSlots = new Slots(LARGE_MAX);
  readonly #smallFiles: SmallFiles | undefined;
  readonly #keeps: boolean | "mode" | "all";
  readonly #newDirectories = new Set<string>();
  #listed = new Map<string, Listed>();
  /** Where the first of several names of a file went; undefined where that failed. */
  readonly #links = new Map<Qid["path"], Promise<string | undefined>>();
  /** New files get an access list from the directory that everything goes to. */
  #inherits = false;
  #failure: { readonly thrown: unknown } | undefined;

  constructor(
    readonly source: CopyLocation,
    readonly target: CopyLocation,
    readonly options: CopyOptions,
    readonly intercept?: Intercept,
  ) {
    this.#keeps = options.preserve ?? true;
    this.#slots = new Slots(options.concurrency ?? CONCURRENCY);
    const isPlain = this.#keeps !== "all" && !options.durable && !options.contentsOnly;
    this.#smallFiles = isPlain ? new SmallFiles(source.side, target.side, options.signal) : undefined;
  }

  async run(): Promise<CopyResult> {
    const { side, path } = this.source;
    const { signal, contentsOnly } = this.options;
    const attr = await side.stat(path, contentsOnly, signal);
    if (!attr) throw new NineError("ENOENT", `No such file: ${JSON.stringify(path)}`);
    if (isDirectory(attr)) {
      await this.#checkOutside();
      const onListed = (below: string) => this.#progress(below);
      this.#listed = await listTree(side, path, attr.id, { slots: this.#slots, signal, onListed });
    }
    if (this.#keeps === "all") this.#inherits = await this.#hasDefaultList();
    await (await this.#visit("", attr)).done;
    signal?.throwIfAborted();
    if (this.#failure) throw this.#failure.thrown;
    return this.#result;
  }

  /** A directory is not copied to itself or to a place in it. */
  async #checkOutside(): Promise<void> {
    const { side, path } = this.source;
    const { side: there, path: to } = this.target;
    const { signal } = this.options;
    const into = () => new NineError("EINVAL", `${shown(path)} cannot be copied into itself, ${shown(to)}`);
    if (side === there && isWithin(to, path)) throw into();
    const own = await side.identity(path, false, signal);
    for await (const above of there.identitiesAbove(await this.#folder(), signal)) {
      if (isSameFile(own, above)) throw into();
    }
  }

  /** The directory that is there already and gets everything: the target, or the one that it is to be in. */
  async #folder(): Promise<string> {
    const { side, path } = this.target;
    const there = await side.stat(path, false, this.options.signal);
    return there && isDirectory(there) ? path : splitPath(path).dir;
  }

  async #hasDefaultList(): Promise<boolean> {
    await using folder = await this.target.side.file(await this.#folder(), true, this.options.signal);
    return (await folder.xattrs(this.options.signal)).has("system.posix_acl_default");
  }

  get #isOver(): boolean {
    return this.#failure !== undefined || this.options.signal?.aborted === true;
  }

  /** Starts copying the file at `below`, once a slot is free. */
  async #visit(below: string, attr: CopyAttr): Promise<Begun> {
    if (isDirectory(attr)) return await this.#directory(below, attr);
    return this.#inSlot(await this.#slots.take(), below, () => this.#leaf(below, attr));
  }

  #inSlot(free: () => void, below: string, action: () => Promise<void>): Begun {
    return { done: this.#guard(below, action).finally(free) };
  }

  async #directory(below: string, attr: CopyAttr): Promise<Begun> {
    const { signal } = this.options;
    const { side } = this.target;
    const to = this.#to(below);
    const under = new Set<Promise<void>>();
    let isMade = false;
    let pair: FolderPair | undefined;
    await this.#guard(below, async () => {
      const { names, failure } = this.#listed.get(below)!;
      if (failure && names.length === 0) throw failure.thrown;
      const isNew = await this.#makeDirectory(to, attr);
      isMade = true;
      if (isNew) this.#newDirectories.add(below);
      if (isNew) this.options.onDirectory?.(this.#from(below));
      const recipes = new Set(names.filter((name) => name.endsWith(RECIPE_SUFFIX)));
      // In a directory that was there, most names are taken.
      if (isNew && names.length > 1) pair = await this.#smallFiles?.open(this.#from(below), to);
      for (const name of names) {
        if (this.#isOver) return;
        const path = `${below}/${name}`;
        if (recipes.has(name + RECIPE_SUFFIX) && await this.#isComputedAgain(path)) continue;
        const { done } = this.#listed.has(path)
          ? await this.#subdirectory(path)
          : this.#inSlot(await this.#slots.take(), path, () => this.#entry(pair, path, name));
        const kept: Promise<void> = done.then(() => void under.delete(kept));
        under.add(kept);
      }
      if (failure) throw failure.thrown;
    });
    const done = Promise.all(under).then(async () => {
      await pair?.[Symbol.asyncDispose]();
      if (this.#isOver || !isMade) return;
      return this.#guard(below, async () => {
        await using made = await side.file(to, false, signal);
        await this.#keep(made, below, attr);
        if (this.options.durable) await made.sync(signal);
        this.#result.directories++;
        this.#copied(below, attr);
      });
    });
    return { done };
  }

  /** Within one tree, the copy of a recipe makes its output again. A stored copy would hide that output for ever. */
  async #isComputedAgain(below: string): Promise<boolean> {
    const { side } = this.source;
    return side === this.target.side &&
      await side.isComputed?.(this.#from(below), this.options.signal) === true;
  }

  /** Makes the directory so that we can write in it; one that is there is taken, a link is not. Whether it is new. */
  async #makeDirectory(to: string, { mode }: CopyAttr): Promise<boolean> {
    const { signal, umask = 0 } = this.options;
    const { side } = this.target;
    const first = this.#keeps === "all" ? 0o700 : this.#keeps ? mode & 0o7777 : DIRECTORY_MODE & ~umask;
    try {
      await on(to, side.make(to, { mode: S.IFDIR | first | 0o700 }, signal));
      return true;
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EEXIST) throw thrown;
      const there = await side.stat(to, false, signal);
      if (!there || !isDirectory(there)) throw inTheWay(to, "not a directory");
      return false;
    }
  }

  /** Copies an entry that is no directory. Its stat runs in its slot, many at a time. */
  async #entry(pair: FolderPair | undefined, below: string, name: string): Promise<void> {
    if (this.#isOver) return;
    const small = await pair?.copy(name, this.#keptOfSmall).catch((thrown) =>
      this.#discard(this.#to(below), thrown)
    );
    if (!small?.isCopied) {
      return await this.#leaf(
        below,
        small && !isDirectory(small.attr) ? small.attr : await this.#attrOf(below),
      );
    }
    this.#result.bytes += small.attr.size;
    this.#result.files++;
    this.#copied(below, small.attr);
  }

  readonly #keptOfSmall = (attr: CopyAttr) => ({
    mode: this.#modeOf(attr) | 0o200,
    change: this.#changeOf(attr),
  });

  async #subdirectory(path: string): Promise<Begun> {
    let begun: Begun = { done: Promise.resolve() };
    await this.#guard(path, async () => void (begun = await this.#visit(path, await this.#attrOf(path))));
    return begun;
  }

  async #attrOf(path: string): Promise<CopyAttr> {
    const attr = await this.source.side.stat(this.#from(path), false, this.options.signal);
    if (!attr) throw new NineError("ENOENT", "It was removed after it was listed");
    if (isDirectory(attr) && !this.#listed.has(path)) {
      throw new NineError("EAGAIN", "It was replaced by a directory in the meantime: copy it again");
    }
    return attr;
  }

  async #leaf(below: string, attr: CopyAttr): Promise<void> {
    if (this.#isOver) return;
    const { skipsExisting, signal } = this.options;
    if (this.intercept && !this.#newDirectories.has(below.slice(0, below.lastIndexOf("/")))) {
      const source = { side: this.source.side, path: this.#from(below) };
      if (await this.intercept(source, { side: this.target.side, path: this.#to(below) }, attr)) return;
    }
    if (skipsExisting && await this.target.side.stat(this.#to(below), false, signal)) return;
    if (this.#keeps !== "all" || attr.nlink < 2) {
      await this.#copy(below, attr);
    } else {
      const first = this.#links.get(attr.id);
      if (!first || !await this.#link(below, attr, await first)) {
        const copying = this.#copy(below, attr);
        // The next line throws the error. Further names of the file then make a copy of their own.
        if (!first) this.#links.set(attr.id, copying.then(() => this.#to(below), () => undefined));
        await copying;
      }
    }
    this.#copied(below, attr);
  }

  /** Whether the copy of a file got another name, as its source has. */
  async #link(below: string, attr: CopyAttr, first: string | undefined): Promise<boolean> {
    if (first === undefined) return false;
    const { side } = this.target;
    const { signal } = this.options;
    const to = this.#to(below);
    try {
      await this.#named(to, below, attr, (path) => side.link(first, path, signal));
      this.#result.others++;
      return true;
    } catch (thrown) {
      if (signal?.aborted) throw thrown;
      this.#lost(below, `its hard link to ${shown(first)}`, thrown);
      return false;
    }
  }

  async #copy(below: string, attr: CopyAttr): Promise<void> {
    const { signal, contentsOnly } = this.options;
    const type = attr.mode & S.IFMT;
    if (type === S.IFREG || contentsOnly) {
      const free = attr.size > FIRST_BYTES ? await this.#largeSlots.take() : undefined;
      return await this.#fileAtRest(below, attr).finally(free);
    }
    const { side } = this.target;
    const target = type === S.IFLNK ? await this.source.side.readlink(this.#from(below), signal) : undefined;
    if (target !== undefined) {
      const from = { side: this.source.side, path: this.#from(below) };
      await checkCopiedLink(
        from,
        { side, path: this.#to(below) },
        target,
        this.options.top ?? this.source.path,
      );
    }
    await this.#named(this.#to(below), below, attr, async (path) => {
      await on(path, side.make(path, { mode: type | this.#modeOf(attr), rdev: attr.rdev, target }, signal));
      if (!this.#keeps || this.#keeps === "mode") return;
      await using made = await side.file(path, false, signal);
      await this.#keep(made, below, attr);
    });
    this.#result.others++;
  }

  async #fileAtRest(below: string, attr: CopyAttr): Promise<void> {
    const { signal, contentsOnly, needsOneVersion } = this.options;
    const { side } = this.source;
    const path = this.#from(below);
    for (let tries = 1;; tries++) {
      await using source = await side.source(path, attr.size, signal);
      const isStored = (attr.mode & S.IFMT) === S.IFREG && attr.version !== 0;
      if (!needsOneVersion || !isStored) return await this.#file(below, attr, source);
      const checking = { follows: contentsOnly, mayGrow: tries > 1, signal };
      const checked = new CheckedSource(source, { side, path }, attr, checking);
      try {
        return await this.#file(below, attr, checked);
      } catch (thrown) {
        if (!checked.hasChanged || tries === TRIES_MAX) throw thrown;
      }
      await pause((tries - 1) * RETRY_MS, signal);
      attr = await side.stat(path, contentsOnly, signal) ?? attr;
    }
  }

  async #file(below: string, attr: CopyAttr, source: Source): Promise<void> {
    const { signal, replace } = this.options;
    const { side } = this.target;
    const to = this.#to(below);
    const first = this.#keeps === "all" ? 0o600 : this.#modeOf(attr) | 0o200;
    const fill = async (path: string) => {
      const made = await on(path, side.create(path, first, signal));
      try {
        await using _closed = made;
        await this.#write(made, source, below, attr.size, await this.#hasHoles(below, attr));
        await this.#keep(made, below, attr);
        if (this.options.durable) await made.sync(signal);
      } catch (thrown) {
        // Data read from a stream cannot be read again.
        if (attr.version === 0 && !replace) throw thrown;
        await this.#discard(path, thrown);
      }
    };
    try {
      await fill(to);
    } catch (thrown) {
      if (!MAY_BE_THERE.has(errnoOf(thrown))) throw thrown;
      const there = await side.stat(to, false, signal);
      if (!there) throw thrown;
      const isOther = await this.#isOther(below, attr, to);
      if (replace && !isDirectory(there)) await this.#beside(to, fill);
      else if ((there.mode & S.IFMT) !== S.IFREG) throw inTheWay(to, "not a regular file");
      else if (isOther || there.size === 0 || there.isView) {
        await this.#overwrite(to, there, source, below, attr);
      } else {
        await this.#beside(to, async (path) => {
          await fill(path);
          await using made = await side.file(path, false, signal);
          if (this.#keeps === "mode" || !this.#keeps) {
            await made.change({ mode: there.mode & 0o7777 }, signal);
          }
        });
      }
    }
    this.#result.files++;
  }

  async #overwrite(to: string, old: CopyAttr, source: Source, below: string, attr: CopyAttr): Promise<void> {
    const fill = async (made: CopySink, begun: Source) => {
      const leavesHoles = await this.#hasHoles(below, attr) && takesHoles(await made.attr(signal));
      await this.#write(made, begun, below, attr.size, leavesHoles);
    };
    const keep = async (made: CopySink) => {
      if (this.#keeps === true || this.#keeps === "all") await this.#keep(made, below, attr);
    };
    const { side } = this.target;
    const { signal } = this.options;
    const empty = () => on(to, side.empty(to, signal));
    const { size, isSparse } = attr;
    const { isRemote = false } = this.source.side;
    const overwriting = { source, size, isSparse, isRemote, fill, keep, signal };
    const target = { side: { ...side, empty }, path: to };
    if (!await replaceLarge(target, old, overwriting)) await overwrite(target, old, overwriting);
  }

  /** Only a large file is worth further requests. */
  async #hasHoles(below: string, { isSparse, size, version }: CopyAttr): Promise<boolean> {
    if (isSparse || size <= FIRST_BYTES || version === 0) return isSparse;
    return (await this.source.side.firstHole?.(this.#from(below), this.options.signal) ?? size) < size;
  }

  /** Removes a new file that is not whole, and throws the reason. */
  async #discard(path: string, thrown: unknown): Promise<never> {
    const { side } = this.target;
    // If the file was removed just before, its server has brought the old one back after the refusal.
    const isOld = REFUSALS.has(errnoOf(thrown)) && !/\/\.[^/]*$/.test(path) &&
      await side.isChecked?.(path).catch(() => false);
    // The first error is the one to report.
    if (!isOld) await side.remove(path).catch(() => {});
    throw thrown;
  }

  async #write(
    made: CopySink,
    source: Source,
    below: string,
    size: number,
    isSparse: boolean,
  ): Promise<void> {
    const onWritten = (bytes: number) => {
      this.#result.bytes += bytes;
      this.#progress(below);
    };
    await made.write(source, { size, isSparse, onWritten, signal: this.options.signal });
  }

  /** Creates a name, replacing any file that has it. */
  async #named(
    to: string,
    below: string,
    attr: CopyAttr,
    make: (path: string) => Promise<void>,
  ): Promise<void> {
    try {
      await make(to);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EEXIST) throw thrown;
      const there = await this.target.side.stat(to, false, this.options.signal);
      if (there && isDirectory(there)) throw inTheWay(to, "a directory");
      await this.#isOther(below, attr, to);
      await this.#beside(to, make);
    }
  }

  /** Creates a file under a temporary name and renames it over the target, so that the name always exists. */
  async #beside(to: string, make: (path: string) => Promise<void>): Promise<void> {
    const { side } = this.target;
    const path = besidePath(to);
    try {
      await make(path);
      await side.rename(path, to, this.options.signal).catch((thrown: unknown) => {
        if (errnoOf(thrown) !== Errno.EXDEV) throw thrown;
        throw new NineError(
          "EXDEV",
          `${shown(to)} is on another server than its folder's new files, as in a union: remove it first`,
        );
      });
    } catch (thrown) {
      await this.#discard(path, thrown);
    }
  }

  /** Whether the existing target is certainly another file. EINVAL if it is the source. */
  async #isOther(below: string, attr: CopyAttr, to: string): Promise<boolean> {
    const { signal, contentsOnly } = this.options;
    // A stream's data is in no file, so the target cannot be the source.
    if (contentsOnly && (attr.mode & S.IFMT) !== S.IFREG) return true;
    const source = { side: this.source.side, path: this.#from(below) };
    const target = { side: this.target.side, path: to };
    const isSame = await isSameLocation(source, target, contentsOnly, signal);
    if (isSame || (attr.mode & S.IFMT) === S.IFLNK && await isLinkTo(source, target, signal)) {
      throw new NineError("EINVAL", `${shown(to)} is the same file`);
    }
    return isSame === false;
  }

  /** Permission bits for a new file. No setuid or setgid: it does not have the owner of its source. */
  #modeOf({ mode }: CopyAttr): number {
    const { umask = 0 } = this.options;
    if (this.#keeps === true || this.#keeps === "all") return mode & 0o1777;
    return (this.#keeps ? mode & 0o777 : FILE_MODE) & ~umask;
  }

  async #keep(made: CopyFile, below: string, attr: CopyAttr): Promise<void> {
    const { signal } = this.options;
    if (this.#keeps === "all") {
      if (this.#inherits) await dropInherited(made, signal);
      await using source = await this.source.side.file(
        this.#from(below),
        this.options.contentsOnly,
        signal,
      );
      const onLost = (what: string, reason: string) => this.#lost(below, what, reason);
      return await keepAll(made, source, attr, onLost, signal);
    }
    const change = this.#changeOf(attr);
    // A change between the last write and the close can leave an empty version in a volume's history.
    if (!change.mtime && ((await made.attr(signal)).mode & 0o7777) === change.mode) return;
    await made.change(change, signal);
  }

  #changeOf(attr: CopyAttr): Change {
    const { atime, mtime } = attr;
    const mode = isDirectory(attr) && this.#keeps ? attr.mode & 0o7777 : this.#modeOf(attr);
    const change: Change = (attr.mode & S.IFMT) === S.IFLNK ? {} : { mode };
    return this.#keeps === true ? { ...change, atime, mtime } : change;
  }

  #lost(below: string, what: string, thrown: unknown): void {
    this.#result.lacking++;
    this.options.onLost?.(this.#from(below), what, reasonOf(thrown));
  }

  async #guard(below: string, action: () => Promise<void>): Promise<void> {
    try {
      await action();
    } catch (thrown) {
      if (this.options.signal?.aborted) return;
      this.#result.failed++;
      if (this.options.onError) this.options.onError(this.#from(below), thrown);
      else this.#failure ??= { thrown };
    }
  }

  #copied(below: string, attr: CopyAttr): void {
    this.options.onCopied?.(this.#from(below), attr);
    this.#progress(below);
  }
  #progress(below: string): void {
    this.options.onProgress?.(this.#result, this.#from(below));
  }
  #from(below: string): string {
    return join(this.source.path, below);
  }
  #to(below: string): string {
    return join(this.target.path, below);
  }
}

function inTheWay(path: string, what: string): NineError {
  return new NineError("EEXIST", `${shown(path)} exists and is ${what}: remove it first`);
}

/** Names the path in a failure that is not the source's. */
async function on<T>(path: string, making: Promise<T>): Promise<T> {
  try {
    return await making;
  } catch (thrown) {
    throw Object.assign(new NineError(errnoOf(thrown), `${shown(path)}: ${reasonOf(thrown)}`), {
      cause: thrown,
    });
  }
}

const shown = (path: string): string => JSON.stringify(path);

function isDirectory({ mode }: CopyAttr): boolean {
  return (mode & S.IFMT) === S.IFDIR;
}
