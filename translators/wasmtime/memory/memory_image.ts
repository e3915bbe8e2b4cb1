import { c, errno, failure, PROT_READ, PROT_WRITE } from "../../../os/libc/mod.ts";
import { bytesAt, map, MAP_FIXED, MAP_PRIVATE, unmap } from "./map.ts";

const NAME = new TextEncoder().encode("lux9 image\0");
const MFD_CLOEXEC = 1;
/** Up to this size, copying an image is quicker than the page faults of a fresh mapping. */
const COPIED_BYTES_MAX = 4 * 1024 * 1024;
/** WebAssembly's page, which is a multiple of the machine's. */
const PAGE_BYTES = 64 * 1024;

/** An image that is copied for each run. */
export interface SmallImage {
  /** Mapped read-only, so a write to them would end the process. */
  readonly bytes: Uint8Array;
  /** The longest stretch of pages that hold only zeros, and so need no copying. It is mostly the unused part of the stack. */
  readonly gapStart: number;
  readonly gapEnd: number;
}

/** A copy of a guest's memory in an anonymous file. It is only ever mapped privately, so no guest can change it. */
export class MemoryImage {
  /** A multiple of WebAssembly's page size. */
  readonly size: number;
  #fd: number;
  #small: SmallImage & { readonly address: bigint } | undefined;

  constructor(bytes: Uint8Array) {
    this.size = bytes.length;
    this.#fd = c.memfd_create(NAME, MFD_CLOEXEC);
    if (this.#fd < 0) throw failure(errno(), "Creating a memory image");
    for (let at = 0; at < bytes.length;) {
      const count = c.pwrite(this.#fd, bytes.subarray(at), bytes.length - at, at);
      if (count <= 0) {
        const error = failure(errno(), `Writing a memory image of ${bytes.length} bytes`);
        this.close();
        throw error;
      }
      at += count;
    }
  }

  /** Undefined if it is better mapped than copied. The result is valid until `close`. */
  asSmall(): SmallImage | undefined {
    if (this.size === 0 || this.size > COPIED_BYTES_MAX) return undefined;
    if (!this.#small) {
      const address = map(0n, this.size, PROT_READ, MAP_PRIVATE, this.#fd);
      const bytes = bytesAt(address, this.size);
      this.#small = { address, bytes, ...longestGapIn(bytes) };
    }
    return this.#small;
  }

  /** Replaces the reserved range at that address by a copy-on-write mapping. */
  mapAt(address: bigint): void {
    if (this.size > 0) map(address, this.size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED, this.#fd);
  }

  /** The memories that began as this image stay valid. */
  close(): void {
    if (this.#small) unmap(this.#small.address, this.size);
    this.#small = undefined;
    if (this.#fd >= 0) c.close(this.#fd);
    this.#fd = -1;
  }
}

function longestGapIn(bytes: Uint8Array): Omit<SmallImage, "bytes"> {
  const zeros = process.getBuiltinModule("node:buffer").Buffer.alloc(PAGE_BYTES);
  let longest = { gapStart: 0, gapEnd: 0 };
  let start = 0;
  for (let end = PAGE_BYTES; end <= bytes.length; end += PAGE_BYTES) {
    if (!zeros.equals(bytes.subarray(end - PAGE_BYTES, end))) start = end;
    else if (end - start > longest.gapEnd - longest.gapStart) longest = { gapStart: start, gapEnd: end };
  }
  return longest;
}
