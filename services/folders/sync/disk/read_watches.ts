/**
 * Learns from inotify whether a program has read a file. An event names no process, so this Worker lifts a watch for its own
 * calls. In any doubt, as after an overflow of the queue, a file counts as unread.
 */
import { evictOldest } from "../../../../lib/evict_oldest.ts";
import { fileClosed, fileOpened } from "../../../../lib/supervisor/mod.ts";
import { IN, Inotify } from "../../../../servers/host/libc/mod.ts";

/** A quarter of the kernel's smallest default for a user. The folders' directories need the rest. */
export const READ_WATCHES_MAX = 2048;

/** The kernel ends a watch at its first event, so busy files cannot fill the queue. */
const MASK = (IN.ACCESS | IN.MODIFY | IN.ONESHOT) >>> 0;

interface Watch {
  readonly wd: number;
  /** Of the folders that have the file: each gets the file's id once it is read. */
  readonly lists: Set<Set<string>>;
}

/** One instance serves all folders of the Worker, since one folder may read the files of another inside it. */
let inotify: Inotify | undefined;
/** By the file's id, oldest first. */
const watches = new Map<string, Watch>();
const ids = new Map<number, string>();

/** Adds the `id` of an open file to `list` if a program reads the file before any program writes it. */
export function watchForRead(fd: number, id: string, list: Set<string>): void {
  if (inotify === undefined) {
    inotify = Inotify.open();
    inotify?.descriptors.forEach(fileOpened);
  }
  collectReads();
  const wd = inotify?.add(fd, MASK) ?? -1;
  if (wd < 0) return;
  if (watches.get(id)?.wd !== wd) end(id);
  watches.getOrInsert(id, { wd, lists: new Set() }).lists.add(list);
  ids.set(wd, id);
  evictOldest(watches, READ_WATCHES_MAX, end);
}

/** Brings the lists up to date. Nothing waits for events, so call it before using a list. */
export function collectReads(): void {
  inotify?.read(({ wd, mask }) => {
    const id = ids.get(wd);
    if (id === undefined) return;
    if (mask & IN.ACCESS) watches.get(id)!.lists.forEach((list) => list.add(id));
    end(id);
  });
}

/** Makes a system call that reads a file or sets its time, without that counting as a program's. */
export function unnoticed<T>(fd: number, id: string, call: () => T): T {
  if (watches.has(id)) collectReads();
  const watch = watches.get(id);
  if (watch === undefined) return call();
  end(id);
  try {
    return call();
  } finally {
    for (const list of watch.lists) watchForRead(fd, id, list);
  }
}

export async function endReadWatches(list: Set<string>): Promise<void> {
  for (const [id, { lists }] of watches) {
    if (lists.delete(list) && lists.size === 0) end(id);
  }
  if (watches.size > 0) return;
  const unused = inotify;
  inotify = undefined;
  unused?.descriptors.forEach(fileClosed);
  await unused?.close();
}

function end(id: string): void {
  const watch = watches.get(id);
  if (watch === undefined) return;
  watches.delete(id);
  ids.delete(watch.wd);
  inotify!.remove(watch.wd);
}
