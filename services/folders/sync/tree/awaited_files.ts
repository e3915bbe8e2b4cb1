import { Errno, type NineError, withoutStack } from "../../../../os/mod.ts";
import { NOT_ARRIVED } from "../entry.ts";
import type { AwaitedContents } from "./tree_access.ts";

const LOOK_MS = 50;
/** If the volume gets nothing for this long, the files count as problems, so that commands stop waiting for them. */
const STALL_MS = 30_000;
/** Files arrive nearly in order, so a look ends after this many that are still incomplete. */
const MISSES_MAX = 256;
const STALLED = "Its contents have not arrived, and no node is sending them: see lux9 mesh status";

/** The files of a first copy whose contents are on their way. It tells the engine when each can be copied into the folder. */
export class AwaitedFiles {
  onChange: (path: string) => void = () => {};
  #files = new Map<string, AwaitedContents>();
  #isSorted = true;
  #timer: ReturnType<typeof setInterval> | undefined;
  #commits: number | undefined;
  #committedMs = 0;
  #isStalled = false;

  /** The size of all awaited files. */
  get bytes(): number {
    return this.#files.values().reduce((sum, { size }) => sum + size, 0);
  }

  /** Notes a file, and returns the error that tells the engine to wait for it. */
  add(path: string, contents: AwaitedContents): NineError {
    if (!this.#files.has(path)) this.#isSorted = false;
    this.#files.set(path, contents);
    this.#timer ??= setInterval(() => this.look(performance.now()), LOOK_MS);
    if (this.#isStalled) return withoutStack(Errno.ETIMEDOUT, STALLED);
    return withoutStack(NOT_ARRIVED, "Its contents are on their way");
  }

  /** Reports the files that have arrived, and all files when the transfer stalls or resumes. */
  look(nowMs: number): void {
    const [first] = this.#files.values();
    if (first === undefined) return this.clear();
    const commits = first.volumeCommits();
    if (commits !== this.#commits || first.hasArrived()) {
      this.#commits = commits;
      this.#committedMs = nowMs;
      this.#reportArrived();
    }
    const isStalled = nowMs - this.#committedMs > STALL_MS;
    if (isStalled === this.#isStalled) return;
    this.#isStalled = isStalled;
    for (const path of this.#files.keys()) this.onChange(path);
  }

  clear(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#commits = undefined;
    this.#isStalled = false;
    this.#files.clear();
  }

  #reportArrived(): void {
    if (!this.#isSorted) this.#files = new Map([...this.#files].sort(([, a], [, b]) => a.order - b.order));
    this.#isSorted = true;
    let misses = 0;
    for (const [path, contents] of this.#files) {
      if (contents.hasArrived()) {
        this.#files.delete(path);
        this.onChange(path);
      } else if (++misses === MISSES_MAX) return;
    }
  }
}
