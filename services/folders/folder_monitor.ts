import { STALL_MS } from "../../lib/stages/mod.ts";
import { readMounts } from "../../servers/host/mounts/mount_table.ts";
import type { RunningFolder } from "./sync/mod.ts";

/** Looks for the two troubles that a running folder does not notice itself. It costs nothing until a status is asked for. */
export class FolderMonitor {
  #mounts: Map<string, string>;
  #progress: { readonly marks: string; readonly sinceMs: number } | undefined;

  /** `real` is the folder's path without symlinks. */
  constructor(readonly running: RunningFolder, readonly real: string) {
    this.#mounts = mountsBelow(real);
  }

  /** Makes the folder look at each directory where a file system was mounted or unmounted. inotify reports neither. */
  async noticeMounts(): Promise<void> {
    const before = this.#mounts;
    const now = this.#mounts = mountsBelow(this.real);
    const changed = [...new Set([...before.keys(), ...now.keys()])].filter((path) =>
      before.get(path) !== now.get(path)
    );
    // A Worker that has ended is reported by the status, and its successor scans everything.
    await Promise.allSettled(changed.map((path) => this.running.noticed(path)));
  }

  /** Both marks of progress only grow, so two equal readings prove that nothing has happened between them. */
  async isStalled(): Promise<boolean> {
    // The status reports a Worker that has ended, or waits for a disk.
    const progress = await this.running.progress().catch(() => undefined);
    if (progress === undefined || progress.copiedMs >= progress.nowMs) return false;
    const marks = `${progress.copiedMs} ${progress.steps}`;
    if (marks !== this.#progress?.marks) this.#progress = { marks, sinceMs: performance.now() };
    return performance.now() - this.#progress.sinceMs > STALL_MS;
  }
}

/** The id of the topmost mount at each path, from the top of the folder. */
function mountsBelow(real: string): Map<string, string> {
  const start = `${real}/`;
  const below = readMounts().filter(({ path }) => path.startsWith(start));
  return new Map(below.map(({ path, id }) => [path.slice(start.length), id]));
}
