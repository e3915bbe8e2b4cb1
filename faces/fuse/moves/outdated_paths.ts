import { NineError } from "../../../9p/mod.ts";
import { type Inode, lineOf } from "../inodes.ts";

/** The kernel keeps a name below `/n` for a second. The rest allows for a system call that is under way by then. */
const OUTDATED_MS = 2000;

/**
 * Keeps a path from following a directory that another node has moved. The mount follows it for the sake of working
 * directories, but a system call may have reached it by its old name. So each thread gets ESTALE once, upon which the
 * kernel resolves its path again. A program that works inside the directory comes back, and passes.
 */
export class OutdatedPaths {
  /** For each directory that was just moved, the threads that have been refused. */
  readonly #refused = new Map<Inode, Set<number>>();

  moved(dir: Inode): void {
    if (!this.#refused.has(dir)) this.movedAgain(dir);
  }

  /** Also refuses the threads that have been refused for an earlier change of this directory's name. */
  movedAgain(dir: Inode): void {
    const threads = new Set<number>();
    this.#refused.set(dir, threads);
    setTimeout(() => this.#refused.get(dir) === threads && this.#refused.delete(dir), OUTDATED_MS).unref();
  }

  /** The kernel repeats a system call that takes a path after ESTALE. Any other fails with that error. */
  check(pid: number, ...inodes: Inode[]): void {
    if (this.#refused.size === 0) return;
    const due = inodes.flatMap((inode) => lineOf(inode.isDirectory ? inode : inode.dentries.at(-1)?.dir))
      .flatMap((dir) => this.#refused.get(dir) ?? [])
      .filter((threads) => !threads.has(pid));
    if (due.length === 0) return;
    for (const threads of due) threads.add(pid);
    throw new NineError("ESTALE", "Another client has just moved or replaced a directory of the path");
  }
}
