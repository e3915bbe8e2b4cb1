import { IN, Inotify, type InotifyEvent } from "../../../../servers/host/libc/mod.ts";
import { fileClosed, fileOpened } from "../../../../lib/supervisor/mod.ts";
import { childOf, split } from "../entry.ts";

const MASK = IN.MODIFY | IN.ATTRIB | IN.CLOSE_WRITE | IN.MOVED_FROM | IN.MOVED_TO | IN.CREATE | IN.DELETE |
  IN.MOVE_SELF | IN.ONLYDIR | IN.EXCL_UNLINK;
/** A killed Worker ends only when the waiting thread has. */
const WAIT_MS = 5000;

export interface Watcher {
  /** `isDeep`: everything below may have changed. `isOngoing`: a program is still writing. */
  noticed(path: string, how: { isDeep: boolean; isOngoing: boolean }): void;
}

interface Watched {
  wd?: number;
  readonly below: Map<string, Watched>;
}

/** One inotify instance for all folders of a Worker, since a user may have only 128. */
export class Watches {
  readonly #inotify = Inotify.open();
  /** By watch descriptor, the directory's path for each folder that has it. */
  readonly #watched = new Map<number, Map<Watcher, string>>();
  readonly #roots = new Map<Watcher, Watched>();
  #isClosed = false;

  constructor() {
    this.#inotify?.descriptors.forEach(fileOpened);
    if (this.#inotify) void this.#listen(this.#inotify);
  }

  /**
   * Watches an open directory, or notes its new path. The returned number stays the same for as long as this directory
   * is watched and mounted, and no other one gets it. Undefined if the system has no watch left.
   */
  add(watcher: Watcher, fd: number, path: string): number | undefined {
    const wd = this.#inotify?.add(fd, MASK) ?? -1;
    if (wd < 0) return undefined;
    this.#watched.getOrInsertComputed(wd, () => new Map()).set(watcher, path);
    const made = (): Watched => ({ below: new Map() });
    const dir = namesOf(path).reduce(
      (above, name) => above.below.getOrInsertComputed(name, made),
      this.#roots.getOrInsertComputed(watcher, made),
    );
    if (dir.wd !== undefined && dir.wd !== wd) this.#end(watcher, dir, path);
    return dir.wd = wd;
  }

  /** Ends the watches at and below a path. They would follow a directory out of the folder, and use up the user's limit. */
  remove(watcher: Watcher, path = ""): void {
    let above: Watched | undefined = undefined;
    let dir: Watched | undefined = this.#roots.get(watcher);
    for (const name of namesOf(path)) [above, dir] = [dir, dir?.below.get(name)];
    if (dir === undefined) return;
    this.#end(watcher, dir, path);
    if (above) above.below.delete(split(path)[1]);
    else this.#roots.delete(watcher);
  }

  #end(watcher: Watcher, { wd = -1, below }: Watched, path: string): void {
    for (const [name, dir] of below) this.#end(watcher, dir, childOf(path, name));
    below.clear();
    const watchers = this.#watched.get(wd);
    // The directory may have been found under a new path already.
    if (watchers?.get(watcher) !== path) return;
    watchers.delete(watcher);
    if (watchers.size > 0) return;
    this.#watched.delete(wd);
    this.#inotify!.remove(wd);
  }

  /** Delivers the events that have happened so far. */
  read(): void {
    if (!this.#isClosed) this.#inotify?.read((event) => this.#deliver(event));
  }

  async #listen(inotify: Inotify): Promise<void> {
    while (!this.#isClosed) {
      await inotify.wait(WAIT_MS);
      this.read();
    }
  }

  #deliver({ wd, mask, name }: InotifyEvent): void {
    if (mask & IN.Q_OVERFLOW) {
      const all = new Set(this.#watched.values().flatMap((watchers) => watchers.keys()));
      for (const watcher of all) watcher.noticed("", { isDeep: true, isOngoing: false });
      return;
    }
    const isDeep = (mask & (IN.CREATE | IN.MOVED_TO | IN.IGNORED | IN.MOVE_SELF)) !== 0;
    for (const [watcher, dir] of this.#watched.get(wd) ?? []) {
      watcher.noticed(name ? childOf(dir, name) : dir, { isDeep, isOngoing: (mask & IN.MODIFY) !== 0 });
    }
    if (mask & IN.IGNORED) this.#watched.delete(wd);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#inotify?.descriptors.forEach(fileClosed);
    await this.#inotify?.close();
  }
}

function namesOf(path: string): string[] {
  return path === "" ? [] : path.split("/");
}
