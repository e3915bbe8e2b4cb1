import { Errno, NineError } from "../../9p/interface/mod.ts";
import type { Lent } from "../../9p/mod.ts";
import { c, DISK_MAGICS, errno, MAP_SHARED, PROT_READ } from "../../os/libc/mod.ts";
import type { Handle } from "./handle.ts";
import { stat, statFd } from "./libc/statx.ts";

/**
 * statfs(2) f_type of file systems whose mappings show what a read does: ext2 to ext4, XFS, Btrfs, F2FS. On
 * overlayfs a mapping goes on showing the lower layer's file after the first write has copied it up; on
 * network file systems and FUSE it may show what the server had before; on tmpfs reading a hole allocates its
 * page, so any reader could fill the memory.
 */
const COHERENT_MAGICS = new Set(DISK_MAGICS);
/** The size of a mapping, and how far a read may reach beyond it: whole pages. */
const WINDOW_BYTES = 4 * 1024 * 1024;
const BEYOND_BYTES = 256 * 1024;
/** Of all files of a server together: 128 MiB of addresses, the memory behind which is the system's cache of files. */
const WINDOWS_MAX = 32;
/** Mapping a short file costs more than it saves. */
const FILE_BYTES_MIN = 1024 * 1024;
/** So does mapping a file that is read only once or twice. */
const LENDS_MIN = 4;
/** Idle time before a window is unmapped. */
const IDLE_MS = 4000;

/** A part of an open file in memory. */
export interface Window {
  readonly pointer: Deno.PointerObject;
  readonly address: number;
  readonly handle: Handle;
  readonly number: number;
  usedMs: number;
}

/**
 * Parts of files that are read again and again, mapped into memory, so that the kernel sends them without a copy into
 * the node's own. Only the kernel ever looks at these addresses: where another program has cut the file it finds nothing
 * there and says so, while the node itself would die of SIGBUS.
 */
export class Windows {
  /** In the order of use. */
  readonly #all = new Set<Window>();
  #sweep: ReturnType<typeof setInterval> | undefined;

  lend(handle: Handle, offset: number, length: number): Lent | undefined {
    if (handle.kind !== "regular" || handle.fd < 0 || ++handle.lends < LENDS_MIN) return undefined;
    if (!statFd(handle.fd)) return undefined;
    const { size } = stat;
    const bytes = Math.min(length, size - offset);
    if (bytes <= 0 || size < FILE_BYTES_MIN) return undefined;
    const number = Math.floor(offset / WINDOW_BYTES);
    const at = offset - number * WINDOW_BYTES;
    if (at + bytes > WINDOW_BYTES + BEYOND_BYTES) return undefined;
    const window = handle.windows?.get(number) ?? this.#map(handle, number);
    if (!window) return undefined;
    this.#all.delete(window);
    this.#all.add(window);
    window.usedMs = Date.now();
    const { fd } = handle;
    return {
      spans: [window.address + at, bytes],
      bytes,
      copy: (from, into) => copy(fd, offset + from, into as Uint8Array<ArrayBuffer>),
    };
  }

  /** The file of that handle is about to be closed. */
  close(handle: Handle): void {
    if (!handle.windows) return;
    for (const window of handle.windows.values()) this.#unmap(window);
  }

  #map(handle: Handle, number: number): Window | undefined {
    if (!isCoherent(handle.fd)) {
      handle.lends = -Infinity;
      return undefined;
    }
    const length = WINDOW_BYTES + BEYOND_BYTES;
    const pointer = c.mmap(0, length, PROT_READ, MAP_SHARED, handle.fd, number * WINDOW_BYTES);
    const address = Number(Deno.UnsafePointer.value(pointer));
    // MAP_FAILED is -1. Some files cannot be mapped: nobody asks again.
    if (pointer === null || address > Number.MAX_SAFE_INTEGER) {
      handle.lends = -Infinity;
      return undefined;
    }
    const window: Window = { pointer, address, handle, number, usedMs: 0 };
    (handle.windows ??= new Map()).set(number, window);
    this.#all.add(window);
    if (this.#all.size > WINDOWS_MAX) this.#unmap(this.#all.values().next().value!);
    this.#sweep ??= this.#startSweep();
    return window;
  }

  /** Deferred, because bytes just lent from the window are still to be sent in this turn. */
  #unmap(window: Window): void {
    this.#all.delete(window);
    window.handle.windows!.delete(window.number);
    queueMicrotask(() => c.munmap(window.pointer, WINDOW_BYTES + BEYOND_BYTES));
    if (this.#all.size === 0) {
      clearInterval(this.#sweep);
      this.#sweep = undefined;
    }
  }

  #startSweep(): ReturnType<typeof setInterval> {
    return setInterval(() => {
      const now = Date.now();
      // The clock may have been set back.
      for (const window of [...this.#all]) if (Math.abs(now - window.usedMs) > IDLE_MS) this.#unmap(window);
    }, IDLE_MS).unref();
  }
}

/** `struct statfs`: `long f_type` first. */
const statfs = new Uint32Array(new ArrayBuffer(120));
const statfsBytes = new Uint8Array(statfs.buffer);

function isCoherent(fd: number): boolean {
  return c.fstatfs(fd, statfsBytes) === 0 && COHERENT_MAGICS.has(statfs[0]);
}

/** Reads with pread(2). Bytes that another program has just truncated read as zeros. */
function copy(fd: number, offset: number, into: Uint8Array<ArrayBuffer>): void {
  for (let done = 0; done < into.byteLength;) {
    const part = into.subarray(done);
    const count = c.pread(fd, part, part.byteLength, offset + done);
    if (count > 0) done += count;
    else if (count === 0) {
      part.fill(0);
      return;
    } else if (errno() !== Errno.EINTR) {
      throw new NineError("EIO", `Read ${part.byteLength} bytes at ${offset + done}: error ${errno()}`);
    }
  }
}
