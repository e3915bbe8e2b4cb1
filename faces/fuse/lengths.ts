/**
 * The kernel pads a short READ with zeros, and shows a cached page up to the length that it has for the file. So that length must
 * never reach into the padding (docs/design/mount.md#file-lengths):
 *
 * - Before it grows, padded pages are dropped.
 * - A short READ lowers it, but only if no attributes came or went since the READ was sent (`fuse_read_update_size`). So a READ
 *   that ends before the length is failed. The kernel repeats it, and hears nothing else of the file until that one has ended.
 *   Where the kernel would not repeat it and another client is changing the file, the program gets EINTR.
 */
import { NineError } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Inode } from "./inodes.ts";
import { PAGE_BYTES } from "./kernel/abi.ts";
import { waitChannelOf } from "./kernel/caller.ts";
import type { Device } from "./kernel/device.ts";

/** Time for programs to wake up: a reply takes effect in the thread that has waited for it. */
const WAKING_MS = 2;
const LOOKS_MAX = 25;
/** The kernel repeats a READ whose thread waits for the page. A thread that waits for the reply itself gets the error. */
const WAITING_FOR_PAGE = /folio_wait|folio_lock|wait_on_page|lock_page/;
/** The kernel repeats no READ that was only ahead of its program, and does not say when a repeated one has ended. */
const QUIET_MS_MAX = 200;

/** The time between a READ that ended early and the end of its repetition. */
interface Quiet {
  /** Earlier replies have had time to take effect. */
  hasBegun: boolean;
  /** The threads whose READ is answered. Their next request shows that it has ended. */
  readonly readers: Set<number>;
  readonly over: PromiseWithResolvers<void>;
}

export class Lengths {
  readonly #quiet = new Map<Inode, Quiet>();
  /** Invalidations under way, with the padding that was read since each began. */
  readonly #drops = new Set<{ readonly inode: Inode; paddedFrom: number }>();
  readonly #cuts = new Map<Inode, Promise<void>>();

  /** `mayDropPages`: false while a write that waits may hold the lock of a page. */
  constructor(readonly device: Device, readonly mayDropPages: () => boolean) {}

  /** Records a length that the kernel gets. */
  told(inode: Inode, size: number): void {
    inode.lengthMax = Math.max(inode.lengthMax, size);
    inode.lengthMin = Math.min(inode.lengthMin, size);
    if (inode.lastCut) inode.lastCut.size = Math.max(inode.lastCut.size, size);
  }

  /** Whether the kernel may get this length at once. */
  isSafe(inode: Inode, size: number): boolean {
    return !this.#quiet.has(inode) && (size <= inode.paddedFrom || !isCached(inode) || !this.mayDropPages());
  }

  /** Resolves when the kernel may get this length in a reply. */
  admit(inode: Inode, size: number): Promise<void> | void {
    // The kernel does not apply a reply that an invalidation has overtaken.
    return this.isSafe(inode, size) ? this.told(inode, size) : this.grow(inode, size);
  }

  /** Raises the kernel's length, unless this mount truncates the file meanwhile. */
  async grow(inode: Inode, size: number): Promise<void> {
    const { cuts } = inode;
    while (!this.isSafe(inode, size)) {
      await this.settled(inode);
      this.told(inode, size);
      await this.#dropPadding(inode);
    }
    this.told(inode, size);
    if (cuts === inode.cuts) await this.device.grow(inode.id, size);
  }

  async #dropPadding(inode: Inode): Promise<void> {
    const { paddedFrom } = inode;
    if (paddedFrom === Infinity) return;
    const drop = { inode, paddedFrom: Infinity };
    this.#drops.add(drop);
    await this.device.invalidatePages(inode.id, paddedFrom - paddedFrom % PAGE_BYTES);
    this.#drops.delete(drop);
    inode.paddedFrom = drop.paddedFrom;
  }

  /** For requests that change the attributes, before they begin. */
  settled(inode: Inode): Promise<void> | undefined {
    return this.#quiet.get(inode)?.over.promise;
  }

  /** Marks a truncation by this mount. The kernel heeds no short READ during it. */
  cutting(inode: Inode): Disposable {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#cuts.set(inode, promise);
    return { [Symbol.dispose]: () => (this.#cuts.delete(inode), resolve()) };
  }

  /** Before the reply to a READ for the page cache that found the file's end. Throws if the kernel has to repeat it. */
  async endedAt(inode: Inode, end: number, pid: number): Promise<void> {
    let quiet = this.#quiet.get(inode);
    if (end < inode.lengthMax && !quiet?.hasBegun) {
      quiet ??= this.#begin(inode);
      const wasRacing = performance.now() - inode.invalidatedAtMs < QUIET_MS_MAX;
      await this.#cuts.get(inode);
      if (inode.lastCut) await asleepIn(inode.lastCut.pid);
      const isRepeated = WAITING_FOR_PAGE.test(await asleepIn(pid));
      if (!quiet.hasBegun) setTimeout(() => this.#end(inode, quiet!), QUIET_MS_MAX);
      quiet.hasBegun = true;
      quiet.readers.add(pid);
      const mayShowPadding = wasRacing || end < inode.attr.size;
      if (mayShowPadding) this.device.invalidateAttributes(inode.id);
      if (isRepeated || mayShowPadding) throw new NineError("EINTR", "The file has shrunk during the read");
    } else {
      quiet?.readers.add(pid);
      inode.lengthMax = Math.min(inode.lengthMax, end);
    }
    inode.paddedFrom = Math.min(inode.paddedFrom, end);
    for (const drop of this.#drops) {
      if (drop.inode === inode) drop.paddedFrom = Math.min(drop.paddedFrom, end);
    }
  }

  /** Call it for each request: it shows that the thread's last reply has taken effect. */
  heardFrom(pid: number, about: Inode, isRead: boolean): void {
    if (about.lastCut?.pid === pid) {
      about.lengthMax = about.lastCut.size;
      about.lastCut = undefined;
    }
    if (isRead || this.#quiet.size === 0) return;
    for (const [inode, quiet] of this.#quiet) {
      if (quiet.readers.delete(pid) && quiet.readers.size === 0) this.#end(inode, quiet);
    }
  }

  #begin(inode: Inode): Quiet {
    const quiet = { hasBegun: false, readers: new Set<number>(), over: Promise.withResolvers<void>() };
    this.#quiet.set(inode, quiet);
    this.device.holdNotifications(inode.id, quiet.over.promise);
    return quiet;
  }

  #end(inode: Inode, quiet: Quiet): void {
    if (this.#quiet.get(inode) !== quiet) return;
    this.#quiet.delete(inode);
    quiet.over.resolve();
  }
}

/** Waits until a thread sleeps, and returns where. Empty if it keeps running. */
async function asleepIn(pid: number): Promise<string> {
  for (let looks = 0; looks < LOOKS_MAX; looks++) {
    await pause(WAKING_MS);
    const channel = waitChannelOf(pid);
    if (channel !== "0") return channel;
  }
  return "";
}

function isCached({ opens }: Inode): boolean {
  return opens.some(({ isDirect }) => !isDirect);
}
