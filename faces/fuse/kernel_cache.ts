import { looksComputed, STORED_PATH_MIN } from "../../9p/client_only.ts";
import {
  type Attr,
  type FileServer,
  type Invalidation,
  type RequestContext,
  S,
  VIEW_CTIME_NSEC,
  WATCHED_XATTR,
} from "../../9p/mod.ts";
import { type Dentry, type Inode, type Inodes, isSameFile } from "./inodes.ts";
import { Slots } from "../../lib/async/slots.ts";
import { KnownNames } from "./current/known_names.ts";
import type { Serial } from "./current/serial.ts";
import type { Device } from "./kernel/device.ts";
import type { Lengths } from "./lengths.ts";
import { UNINTERRUPTED } from "./kernel/request.ts";
import { coarseRacyMs } from "../../lib/time/racy_times.ts";

/** How long the kernel keeps names and attributes where the node reports every change, and elsewhere. */
const WATCHED_SEC = 3600;
const UNWATCHED_SEC = 1;
/** The kernel forgets attributes after each read, and those of a directory after each change. They are kept here for this long. */
const RECENT_MS = 10;
/** Invalidations under way: each takes a thread. */
const INVALIDATING_MAX = 4;

/** Decides how long the kernel may cache entries, and invalidates those that other clients change (docs/design/mount.md#caching). */
export class KernelCache {
  /** Counts invalidations. An answer that one has overtaken is not cached. */
  epoch = 0;
  /** Counts this mount's own changes. */
  changes = 0;
  /** Counts the changes that may have touched any listing without a report. */
  surprises = 0;
  readonly names: KnownNames = new KnownNames();
  /** Set while a node on this machine publishes it. */
  serial: Serial | undefined;
  /** Called whenever the kernel is given an inode's attributes. */
  onLease = (_inode: Inode): void => {};
  /** Called for each name that this mount makes or removes, or whose file it changes. */
  onOwnChange = (_dir: Inode, _name: string): void => {};
  /** The invalidations that the kernel has not been given yet. */
  #undelivered = 0;
  /** The seconds of a directory's lease, 0 where it is not watched; undefined while the node's reports are not read. */
  #watched: WeakMap<Inode, number> | undefined;
  readonly #slots = new Slots(INVALIDATING_MAX);
  /** Directories are walked to one at a time, parents first, so that each walk starts from a fresh fid. */
  readonly #directorySlot = new Slots(1);
  readonly #queued = new Set<Inode | Dentry>();

  constructor(
    readonly server: FileServer<object>,
    readonly inodes: Inodes,
    readonly device: Device,
    readonly lengths: Lengths,
  ) {}

  /** Asks the node whether it reports changes in a directory, unless that is known. Never throws. */
  learn(dir: Inode, call: RequestContext): Promise<void> | undefined {
    return this.#watched?.has(dir) === false ? this.#ask(this.#watched, dir, call) : undefined;
  }

  async #ask(watched: WeakMap<Inode, number>, dir: Inode, call: RequestContext): Promise<void> {
    watched.set(dir, 0);
    try {
      const value = await this.server.getxattr!(dir.node, WATCHED_XATTR, call);
      const seconds = value.length === 0 ? WATCHED_SEC : Number(new TextDecoder().decode(value));
      if (Number.isInteger(seconds) && seconds > 0) watched.set(dir, Math.min(seconds, WATCHED_SEC));
    } catch { /* It is not watched. */ }
  }

  /** For how many seconds what is in a directory may be cached; 0 where it is not watched. */
  watchedSec(dir: Inode): number {
    return this.#watched?.get(dir) ?? 0;
  }

  /** Whether the node's reports are read. */
  get isFollowing(): boolean {
    return this.#watched !== undefined;
  }

  /** Whether it is known that no invalidations come for the directory. */
  isUnwatched(dir: Inode): boolean {
    return this.#watched === undefined || this.#watched.get(dir) === 0;
  }

  /** Whether each change in the directory is reported before it is answered. In a host folder, inotify comes later. */
  isReportedAtOnce(dir: Inode): boolean {
    return this.watchedSec(dir) === WATCHED_SEC;
  }

  /**
   * Whether the node could tell nothing about the directory's names that the mount has not heard. Until the kernel has all
   * invalidations, a path may lead to a directory that was replaced.
   */
  isCurrent(dir: Inode): boolean {
    return this.#undelivered === 0 && this.isReportedAtOnce(dir) && this.#isAtOnePlace(dir) &&
      this.serial?.isCurrent === true;
  }

  /** The node does not report this mount's own changes, also not for the directory's other places. */
  #isAtOnePlace(dir: Inode): boolean {
    return this.inodes.withQid(dir.attr.qid.path).length === 1;
  }

  /** Call it before this mount asks for a change of the directory. `name` is one that the change may add. */
  changing(dir: Inode, name?: string): void {
    if (name !== undefined) this.onOwnChange(dir, name);
    for (const place of this.inodes.withQid(dir.attr.qid.path)) {
      if (name !== undefined) this.names.add(place, name);
      // The kernel drops only the listing of the place where the change is made.
      if (place !== dir) place.pagesOf = undefined;
    }
  }

  /** This mount has written to a control file or a view, which may make files anywhere. */
  surprised(): void {
    this.surprises++;
    this.names.clear();
  }

  /** Changes whenever attributes may have changed. */
  get stamp(): number {
    return this.epoch + this.changes;
  }

  /** A change through this mount has ended. Attributes that came with it are kept, if nothing else has happened since `stamp`. */
  changed(inode: Inode, attr: Attr | undefined, stamp: number): void {
    const isAlone = stamp === this.stamp;
    // A change of a file does not change its directory.
    const dir = inode.isDirectory ? undefined : inode.dentries[0]?.dir;
    if (dir) this.onOwnChange(dir, inode.dentries[0].name);
    if (dir?.stamp === this.stamp) dir.stamp++;
    this.changes++;
    if (!attr || !isAlone || !isSameFile(inode.attr, attr) || isMadeUp(attr)) return;
    inode.attr = attr;
    inode.stamp = this.stamp;
    inode.askedAtMs = performance.now();
  }

  /** A change through this mount has failed, and may be done in part. */
  failed(): void {
    this.surprises++;
    this.changes++;
  }

  /** Whether `inode.attr` is as good as a new answer. */
  isRecent(inode: Inode): boolean {
    return inode.stamp === this.stamp && performance.now() - inode.askedAtMs < RECENT_MS;
  }

  /** Seconds for which the kernel may keep the inode's last name and its attributes, which were asked for in `epoch`. */
  lease(inode: Inode, epoch: number): { name: number; attr: number } {
    this.onLease(inode);
    if (epoch !== this.epoch || isMadeUp(inode.attr)) return { name: 0, attr: 0 };
    const secondsIn = (dir: Inode | undefined) => dir && this.watchedSec(dir) || UNWATCHED_SEC;
    // A tree goes with its recipe, and only the recipe's name is reported then.
    const isTree = inode.isDirectory && looksComputed(inode.attr);
    const name = isTree ? UNWATCHED_SEC : secondsIn(inode.dentries.at(-1)?.dir);
    // A change may be reported by another name of the file, which was never looked up here.
    const attr = inode.isDirectory
      ? this.#directorySec(inode, name)
      : inode.attr.nlink > 1
      ? UNWATCHED_SEC
      : name;
    inode.cachedUntilMs = Math.max(inode.cachedUntilMs, performance.now() + Math.max(name, attr) * 1000);
    return { name, attr };
  }

  /**
   * The node watches a directory of a host folder from the first question on. All that the mount learns of a new inotify watch
   * is a GETATTR, so the kernel has to send one.
   */
  #directorySec(dir: Inode, nameSec: number): number {
    return this.#watched?.has(dir) === false && nameSec < WATCHED_SEC
      ? 0
      : this.watchedSec(dir) || UNWATCHED_SEC;
  }

  /** Records fresh attributes that the kernel has not asked for. Returns whether its pages are still right. */
  revalidate(inode: Inode, attr: Attr): boolean {
    if (!isUnchanged(inode.attr, attr)) this.device.invalidateAttributes(inode.id);
    const isRight = inode.pagesOf !== undefined && isUnchanged(inode.pagesOf, attr);
    if (!isRight) { for (const file of inode.opens) file.ahead?.clear(); }
    inode.attr = attr;
    // A computed file has whole seconds too, but its version follows its contents.
    inode.pagesOf = coarseRacyMs(attr) > 0 && !looksComputed(attr) ? undefined : attr;
    return isRight;
  }

  /** Invalidates everything, as changes may have been missed. `isFollowing`: none is missed from now on. */
  reset(isFollowing: boolean): void {
    this.epoch++;
    this.names.clear();
    this.#watched = isFollowing ? new WeakMap() : undefined;
    for (const inode of this.inodes.all()) {
      if (inode.isDirectory) inode.pagesOf = inode.isDurable = undefined;
      this.#expire(inode);
    }
  }

  /** Makes the kernel ask for the inode's names and attributes again. */
  #expire(inode: Inode): void {
    if (inode.cachedUntilMs < performance.now()) return;
    this.device.invalidateAttributes(inode.id);
    for (const dentry of inode.dentries) this.#dropName(inode, dentry, true);
  }

  invalidate({ file, dir, name, isUnconfirmed }: Invalidation): void {
    const path = file ?? dir;
    if (path === undefined) return this.reset(true);
    this.epoch++;
    for (const inode of this.inodes.withQid(path)) {
      if (isUnconfirmed) this.#expire(inode);
      else this.#dropContents(inode);
      if (file === undefined && name !== undefined) this.names.add(inode, name);
      const child = file !== undefined || name === undefined ? undefined : inode.children?.get(name);
      if (!child) continue;
      this.#dropContents(child);
      // The kernel has to forget a removed file, whose fid keeps its space.
      this.#dropName(
        child,
        child.dentries.find((one) => one.dir === inode && one.name === name)!,
        child.opens.length > 0,
      );
    }
  }

  #dropContents(inode: Inode): void {
    inode.writes++;
    inode.invalidatedAtMs = performance.now();
    inode.pagesOf = undefined;
    this.device.invalidateAttributes(inode.id);
    // The pages of a closed file go at its next open.
    if (inode.opens.length === 0) return;
    this.#queue(inode, async () => {
      await this.device.invalidatePages(inode.id);
      await this.#followLength(inode);
    });
  }

  /** sendfile(2) and copy_file_range(2) stop at the end that the kernel knows, and a write with RWF_APPEND goes there. */
  async #followLength(inode: Inode): Promise<void> {
    const file = inode.opens.find(({ appends, fixed, isStream }) => !appends && !fixed && !isStream);
    if (!file) return;
    const { cuts } = inode;
    try {
      const { size } = await this.server.getattr(file.node, file.handle, UNINTERRUPTED);
      if (cuts === inode.cuts) await this.lengths.grow(inode, size);
    } catch { /* The next call on the file tells why. */ }
  }

  #dropName(inode: Inode, dentry: Dentry, expiresOnly: boolean): void {
    this.#queue(dentry, async () => {
      // getcwd(2) fails in a directory whose name was dropped, or before Linux 6.2 expired: so ask first.
      const asks = (inode.isDirectory || !expiresOnly) && dentry.dir.changing === 0;
      if (asks && await this.#isStillThere(dentry)) return;
      await this.device.invalidateEntry(dentry.dir.id, dentry.name, expiresOnly || !asks);
    }, inode.isDirectory ? this.#directorySlot : this.#slots);
  }

  async #isStillThere({ dir, name, node }: Dentry): Promise<boolean> {
    try {
      return await this.server.walk(dir.node, name, UNINTERRUPTED) === node;
    } catch {
      return false;
    }
  }

  async #queue(what: Inode | Dentry, invalidate: () => Promise<void>, slots = this.#slots): Promise<void> {
    if (this.#queued.has(what)) return;
    this.#queued.add(what);
    this.#undelivered++;
    const release = await slots.take();
    this.#queued.delete(what);
    try {
      await invalidate();
    } finally {
      this.#undelivered--;
      release();
    }
  }
}

/** Control files and streams have neither version nor length (rule R20). */
export function isStream({ mode, qid, size }: Attr): boolean {
  return (mode & S.IFMT) === S.IFREG && qid.version === 0 && size === 0;
}

/** Whether a file is a stream or computed: it changes although nobody writes to it. */
export function isMadeUp(attr: Attr): boolean {
  const { mode, qid, ctimeNsec } = attr;
  const isReadOnlyFile = (mode & (S.IFMT | 0o222)) === S.IFREG;
  const isComputed = isReadOnlyFile && ctimeNsec === 0 && qid.version !== 0 || ctimeNsec === VIEW_CTIME_NSEC;
  return isStream(attr) || isComputed && qid.path < STORED_PATH_MIN;
}

/** Whether it is a computed file with a known version and length, which nobody can write to. */
export function isResult(attr: Attr): boolean {
  return isMadeUp(attr) && attr.qid.version !== 0 && !(attr.mode & 0o222);
}

export function isUnchanged(a: Attr, b: Attr): boolean {
  return a.qid.version === b.qid.version && a.size === b.size && a.mtimeSec === b.mtimeSec &&
    a.mtimeNsec === b.mtimeNsec && a.ctimeSec === b.ctimeSec && a.ctimeNsec === b.ctimeNsec;
}
