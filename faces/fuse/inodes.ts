import { type Attr, canWrite, type FileServer, NineError, S, type U64 } from "../../9p/mod.ts";
import { Fuse } from "./kernel/abi.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import type { OpenFile } from "./open_file.ts";

/** Files that keep their fid. Others are walked to again when they are needed. */
const HELD_FILES_MAX = 16_384;

/** A name that the kernel may have cached. */
export interface Dentry {
  readonly dir: Inode;
  readonly name: string;
  /** The server's node for this name. */
  readonly node: object;
}

/** A file or directory that the kernel knows. */
export class Inode {
  /** References of the kernel, which FORGET gives back. */
  lookups = 0;
  /** The one that was looked up last is the last. */
  dentries: Dentry[] = [];
  /** Of a directory: its name, or the one that it had until somebody else took it away. */
  place: Dentry | undefined;
  children: Map<string, Inode> | undefined;
  opens: OpenFile[] = [];
  /** Until when the kernel may have a name or attributes cached, ms by `performance.now()`. */
  cachedUntilMs = 0;
  /** The attributes that the cached pages or the cached listing belong to. */
  pagesOf: Attr | undefined;
  /** Whether it was ever opened for reading, so that the kernel may have pages of it. */
  mayHavePages = false;
  /** When the server gave `attr`, ms by `performance.now()`, and the cache's stamp at that time. */
  askedAtMs = 0;
  stamp = -1;
  /** Counts changes of the contents that are known here. */
  writes = 0;
  /** Counts this mount's truncations. */
  cuts = 0;
  /** The kernel's length of the file is at most this. */
  lengthMax = 0;
  /** The least length that the kernel was ever told. */
  lengthMin = Infinity;
  /** A truncation that the kernel applies when this thread wakes, and the largest length that it was told since. */
  lastCut: { readonly pid: number; size: number } | undefined;
  /** When the node last reported a change by others, ms by `performance.now()`. */
  invalidatedAtMs = -Infinity;
  /** From this offset on, cached pages may have the kernel's padding. */
  paddedFrom = Infinity;
  /** When a reader last opened it, and until when readers bypass the page cache, ms by `performance.now()`. */
  readAtMs = -Infinity;
  volatileUntilMs = 0;
  /** Of a directory: removals and renames under way in it. */
  changing = 0;
  /** Of a directory: whether a handle is open that uses the kernel's cached listing. */
  hasCachingHandle = false;
  /** Of a directory: until when the kernel may keep its listing, ms by `performance.now()`. */
  listedUntilMs = 0;
  /** Of a directory: the cache's `surprises` when the node last confirmed its listing. */
  confirmedAt = -1;
  /** Of a directory: whether close(2) syncs its files. With "opener", only the process that opened a file syncs it. Undefined until the node was asked. */
  isDurable: boolean | "opener" | undefined;

  /** `attr` is what the server said last. */
  constructor(readonly id: number, public node: object, public attr: Attr) {}

  get isDirectory(): boolean {
    return (this.attr.mode & S.IFMT) === S.IFDIR;
  }

  /** Of a computed file or a control file that is being read: the attributes of those contents, or of the longest. */
  get fixed(): Attr | undefined {
    let longest: Attr | undefined;
    for (const { fixed } of this.opens) {
      if (fixed && !(longest && longest.size > fixed.attr.size)) longest = fixed.attr;
    }
    return longest;
  }
}

/**
 * The kernel's inodes by node ID, which is never reused. All names of a file share one inode, and so its
 * pages and locks. A directory has one for each place, since Linux allows it only one name. A computed file
 * has one for each result that is being read, so that their lengths and pages stay apart.
 */
export class Inodes {
  readonly root: Inode;
  readonly #byId = new Map<number, Inode>();
  readonly #byQid = new Map<U64, Inode[]>();
  /** The oldest first. Directories are always held. */
  readonly #heldFiles = new Set<Inode>();
  #nextId: number = Fuse.ROOT_ID;

  /** `holdsAll`: the server cannot find a node again that nobody holds, so every name is held. */
  constructor(
    readonly server: Pick<FileServer<object>, "hold" | "drop">,
    root: object,
    attr: Attr,
    readonly holdsAll = false,
  ) {
    this.root = this.#add(root, attr);
  }

  get(id: number): Inode {
    const inode = this.#byId.get(id);
    if (!inode) throw new NineError("ESTALE", `Node ID ${id} was forgotten`);
    return inode;
  }

  has(inode: Inode): boolean {
    return this.#byId.has(inode.id);
  }

  /** From the root, which is the empty path; undefined where no name leads there. */
  pathOf(inode: Inode): string | undefined {
    if (inode === this.root) return "";
    const dentry = inode.dentries.at(-1);
    const above = dentry && this.pathOf(dentry.dir);
    return above === undefined ? undefined : `${above}/${dentry!.name}`;
  }

  all(): Inode[] {
    return [...this.#byId.values()];
  }

  withQid(path: U64): readonly Inode[] {
    return this.#byQid.get(path) ?? [];
  }

  /** The inode for a name that the kernel is about to be told of, with one more reference. `moved` is a directory that has come there. */
  enter(dentry: Dentry, attr: Attr, moved?: Inode): Inode {
    for (const { dir, name } of moved?.dentries ?? []) this.unlink(dir, name);
    const before = dentry.dir.children?.get(dentry.name);
    // Without a name left, the number may have been given to a new file, as diod does.
    const fits = (one: Inode) =>
      isSameFile(one.attr, attr) && hasSameContents(one, attr) &&
      (one.isDirectory ? one === before : one.dentries.length > 0 || attr.btimeSec !== 0);
    const inode = moved ?? this.withQid(attr.qid.path).find(fits) ?? this.#add(dentry.node, attr);
    inode.lookups++;
    if (attr.qid.version !== inode.attr.qid.version) inode.writes++;
    inode.attr = attr;
    this.link(inode, dentry);
    return inode;
  }

  /** Gives the inode a name, which it takes from whichever had it. */
  link(inode: Inode, dentry: Dentry): void {
    if (this.holdsAll) this.server.hold?.(dentry.node);
    this.unlink(dentry.dir, dentry.name);
    (dentry.dir.children ??= new Map()).set(dentry.name, inode);
    inode.dentries.push(dentry);
    if (inode.isDirectory) inode.place = dentry;
    this.bind(inode, dentry.node);
  }

  /** Takes a name away, and returns the inode that had it. */
  unlink(dir: Inode, name: string): Inode | undefined {
    const inode = dir.children?.get(name);
    if (!inode) return undefined;
    dir.children!.delete(name);
    const gone = inode.dentries.find((one) => one.dir === dir && one.name === name)!;
    inode.dentries = inode.dentries.filter((one) => one !== gone);
    const other = inode.dentries.at(-1);
    if (other) this.bind(inode, other.node);
    if (this.holdsAll) this.server.drop?.(gone.node);
    return inode;
  }

  forget(id: number, count: number): void {
    const inode = this.#byId.get(id);
    if (!inode || inode === this.root || (inode.lookups -= count) > 0) return;
    for (const { dir, name, node } of inode.dentries) {
      dir.children!.delete(name);
      if (this.holdsAll) this.server.drop?.(node);
    }
    this.#byId.delete(id);
    this.#unindex(inode);
    this.#drop(inode);
  }

  /** Another directory has taken the place of the root. */
  replaceRoot(node: object, attr: Attr): void {
    this.#unindex(this.root);
    this.root.attr = attr;
    this.#index(this.root);
    this.bind(this.root, node);
  }

  #add(node: object, attr: Attr): Inode {
    const inode = new Inode(this.#nextId++, node, attr);
    this.#byId.set(inode.id, inode);
    this.#index(inode);
    if (inode.isDirectory) this.server.hold?.(node);
    return inode;
  }

  #index(inode: Inode): void {
    const { path } = inode.attr.qid;
    this.#byQid.set(path, [...this.withQid(path), inode]);
  }

  #unindex(inode: Inode): void {
    const { path } = inode.attr.qid;
    const rest = this.withQid(path).filter((one) => one !== inode);
    if (rest.length > 0) this.#byQid.set(path, rest);
    else this.#byQid.delete(path);
  }

  /** From now on the inode is reached by this node of the server. */
  bind(inode: Inode, node: object): void {
    this.server.hold?.(node);
    this.#drop(inode);
    inode.node = node;
    if (inode.isDirectory) return;
    evictOldest(
      this.#heldFiles.add(inode),
      this.holdsAll ? Infinity : HELD_FILES_MAX,
      (old) => this.#drop(old),
    );
  }

  #drop(inode: Inode): void {
    if (inode.isDirectory || this.#heldFiles.delete(inode)) this.server.drop?.(inode.node);
  }
}

/** Without a version, each open of a read-only file may have other contents, and the next open follows its lookup. */
function hasSameContents({ fixed, opens }: Inode, { qid: { version }, mode, size }: Attr): boolean {
  if (version !== 0) return fixed === undefined || fixed.qid.version === version;
  if (opens.some(({ flags }) => canWrite(flags))) return true;
  return fixed === undefined && !((mode & (S.IFMT | 0o222)) === S.IFREG && size === 0);
}

/** A tree in memory numbers its files anew after a restart: the time of birth tells those apart. */
export function isSameFile(a: Attr, b: Attr): boolean {
  const type = a.mode & S.IFMT;
  if (a.qid.path !== b.qid.path || type !== (b.mode & S.IFMT)) return false;
  // Only the nanoseconds: computed files have none, and are born anew with each result.
  return type === S.IFDIR || a.btimeNsec === b.btimeNsec;
}

/** A directory and those above it, by the names that they have or had. */
export function lineOf(dir: Inode | undefined): Inode[] {
  const line: Inode[] = [];
  for (let at: Inode | undefined = dir; at && !line.includes(at); at = at.place?.dir) line.push(at);
  return line;
}
