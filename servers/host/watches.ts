import type { Invalidation, MaybePromise, Watcher } from "../../9p/mod.ts";
import { DISK_MAGICS, OVERLAYFS_SUPER_MAGIC, TMPFS_MAGIC, ZFS_SUPER_MAGIC } from "../../os/libc/mod.ts";
import type { Inode } from "./inodes/inode.ts";
import { IN, type Inotify, type InotifyEvent } from "./libc/inotify.ts";
import type { Dentry } from "./dentry.ts";

/** A name in a directory; the empty one stands for the directory itself. */
export type Name = readonly [dir: Dentry, name: string];

/** inotify misses stores to a mapping, new hard links and new mounts. So clients ask again after this time, as those of NFS do, s. */
const LEASE_SEC = 60;
/** No event tells that the folder's path leads to another folder, s. */
const ROOT_LEASE_SEC = 1;
/** statfs(2) f_type of file systems that only this kernel changes. */
export const LOCAL_MAGICS = new Set([...DISK_MAGICS, ZFS_SUPER_MAGIC, TMPFS_MAGIC, OVERLAYFS_SUPER_MAGIC]);
export const OF_NAMES = IN.CREATE | IN.DELETE | IN.MOVED_FROM | IN.MOVED_TO;
const OF_FILES = IN.MODIFY | IN.ATTRIB;
/** How long changes are batched. */
const GATHER_MS = 10;
/** More at once are reported as a change of everything. */
const GATHERED_MAX = 4096;

interface Watched {
  readonly place: Dentry;
  /** The root's dentry gets another one when the folder is replaced. */
  readonly inode: Inode;
}

interface Change extends Watched {
  readonly name: string;
  mask: number;
}

/** The directories of a folder in which changes by other programs are reported to one watcher. */
export class Watches {
  readonly #inotify: Inotify;
  readonly #byWd = new Map<number, Watched>();
  readonly #byInode = new Map<Inode, number>();
  readonly #gathered = new Map<string, Change>();
  #hasOverflowed = false;
  #reporting: ReturnType<typeof setTimeout> | undefined;
  /** The server has changed something since the last look at the events. */
  #isBusy = false;
  #isClosed = false;

  /** `walk` finds the file that has a name. At most `sizeMax` directories are watched. */
  constructor(
    inotify: Inotify,
    readonly watcher: Watcher,
    readonly walk: (dir: Dentry, name: string) => MaybePromise<Dentry>,
    readonly sizeMax: number,
  ) {
    this.#inotify = inotify;
    this.#follow();
  }

  /** Watches the directory that `fd` stands for. Returns for how many seconds a client may cache it; undefined where it is not watched. */
  add(dentry: Dentry, fd: number): number | undefined {
    const { inode } = dentry;
    if (!LOCAL_MAGICS.has(inode.device.magic)) return undefined;
    if (!this.#byInode.has(inode) && this.#byInode.size >= this.sizeMax) return undefined;
    const wd = this.#inotify.add(fd, OF_NAMES | OF_FILES | IN.CLOSE_WRITE | IN.ONLYDIR | IN.EXCL_UNLINK);
    if (wd < 0) return undefined;
    this.#byWd.set(wd, { place: dentry, inode });
    this.#byInode.set(inode, wd);
    return dentry.isRoot ? ROOT_LEASE_SEC : LEASE_SEC;
  }

  /** No client knows the directory any more. */
  remove(inode: Inode): void {
    const wd = this.#byInode.get(inode);
    if (wd === undefined) return;
    this.#inotify.remove(wd);
    this.#byInode.delete(inode);
    this.#byWd.delete(wd);
  }

  /** Runs a change by the server itself. inotify does not say who caused an event: so those for these names meanwhile are left out. */
  own<T>(names: readonly Name[], change: () => T): T {
    this.#isBusy = true;
    this.gather();
    try {
      return change();
    } finally {
      this.#inotify.read((event) => {
        const isOwn = ([dir, name]: Name) => name === event.name && this.#byInode.get(dir.inode) === event.wd;
        if (event.mask & IN.IGNORED || !names.some(isOwn)) this.#note(event);
      });
    }
  }

  /** Takes the events that are there. A directory has a new version after each change of its names, even within one tick of the clock. */
  gather(): void {
    this.#inotify.read(this.#note);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#reporting);
    this.#inotify.close();
  }

  async #follow(): Promise<void> {
    while (!this.#isClosed) {
      // Each change by the server would wake the waiting thread.
      if (!this.#isBusy) await this.#inotify.wait();
      if (this.#isClosed) return;
      this.#isBusy = false;
      this.gather();
      await new Promise((resolve) => setTimeout(resolve, GATHER_MS).unref());
    }
  }

  readonly #note = ({ wd, mask, name }: InotifyEvent): void => {
    const watched = this.#byWd.get(wd);
    if (watched && mask & IN.IGNORED) {
      this.#byInode.delete(watched.inode);
      this.#byWd.delete(wd);
      return;
    }
    if (watched && mask & OF_NAMES) watched.inode.changed();
    if (mask & IN.Q_OVERFLOW || this.#gathered.size >= GATHERED_MAX) this.#hasOverflowed = true;
    else if (watched && name !== undefined) {
      const key = `${wd}/${name}`;
      this.#gathered.set(key, { ...watched, name, mask: mask | (this.#gathered.get(key)?.mask ?? 0) });
    } else return;
    this.#reporting ??= setTimeout(() => this.#report(), GATHER_MS);
  };

  async #report(): Promise<void> {
    const changes = [...this.#gathered.values()];
    const hasOverflowed = this.#hasOverflowed;
    this.#gathered.clear();
    this.#hasOverflowed = false;
    this.#reporting = undefined;
    if (hasOverflowed) return this.watcher.invalidate({});
    for (const change of changes) this.watcher.invalidate(await this.#invalidationOf(change));
  }

  async #invalidationOf({ place, inode, name, mask }: Change): Promise<Invalidation> {
    const dir = inode.path;
    if (name === "") return { file: dir };
    if (mask & OF_NAMES) {
      const isNew = (mask & (IN.CREATE | IN.MOVED_TO)) !== 0;
      const isMoved = (mask & IN.MOVED_FROM) !== 0;
      return { dir, name, ...isNew && { isNew }, ...isMoved && { isMoved } };
    }
    try {
      const file = (await this.walk(place, name)).inode.path;
      // A close may end writes through a mapping: it invalidates the cache, but programs get no event.
      return mask & OF_FILES ? { file, dir, name } : { file };
    } catch {
      // The file may be gone already. Its name is still invalidated.
      return { dir, name };
    }
  }
}

/** A quarter of the watches that the user may have: editors need theirs. */
export function watchesMax(): number {
  try {
    return Number(Deno.readTextFileSync("/proc/sys/fs/inotify/max_user_watches")) / 4;
  } catch {
    return 2048;
  }
}
