import { LOCAL_MAGICS, OF_NAMES, watchesMax } from "./watches.ts";
import type { Inode } from "./inodes/inode.ts";
import { IN, Inotify } from "./libc/inotify.ts";
import { MountWatch } from "./mounts/mount_watch.ts";

const OF_DIRECTORY = OF_NAMES | IN.ATTRIB | IN.MOVE_SELF;
/** A close may end writes through a mapping, which raise no event themselves. */
const OF_FILE = IN.MODIFY | IN.ATTRIB | IN.CLOSE_WRITE;

/** The watches of all instances together. */
let watchCount = 0;

/**
 * Tells whether any of many files has changed, at a cost that does not grow with their number. The kernel queues an event before the
 * call that caused it returns. Each file has a watch of its own, since its folder hears nothing of a write through another hard link.
 */
export class FileWatch implements Disposable {
  readonly #countMax = watchesMax();
  readonly #mounts = new MountWatch();
  readonly #inotify = Inotify.open();
  readonly #checks: (() => boolean)[] = [];
  #count = 0;
  #hasChanged = false;

  /** Watches the contents and attributes of the file that `fd` stands for, or the names in that directory. False if it cannot. */
  add(inode: Inode, fd: number): boolean {
    if (!this.#inotify || !LOCAL_MAGICS.has(inode.device.magic) || watchCount >= this.#countMax) return false;
    if (this.#inotify.add(fd, inode.isDir ? OF_DIRECTORY : OF_FILE) < 0) return false;
    this.#count++;
    watchCount++;
    return true;
  }

  /** For a change that raises no event. */
  addCheck(isSame: () => boolean): void {
    this.#checks.push(isSame);
  }

  hasChanged(): boolean {
    this.#inotify?.read(({ mask, name }) => {
      // A directory also hears of the attributes of files that were not added.
      if (name === "" || !(mask & IN.ATTRIB)) this.#hasChanged = true;
    });
    return this.#hasChanged ||= this.#mounts.hasChanged() || !this.#checks.every((isSame) => isSame());
  }

  [Symbol.dispose](): void {
    watchCount -= this.#count;
    this.#mounts[Symbol.dispose]();
    this.#inotify?.close();
  }
}
