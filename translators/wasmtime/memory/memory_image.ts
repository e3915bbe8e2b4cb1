import { c, errno, failure, PROT_READ, PROT_WRITE } from "../../../os/libc/mod.ts";
import { map, MAP_FIXED, MAP_PRIVATE } from "./map.ts";

const NAME = new TextEncoder().encode("lux9 image\0");
const MFD_CLOEXEC = 1;

/** A copy of a guest's memory in an anonymous file. It is only ever mapped privately, so no guest can change it. */
export class MemoryImage {
  /** A multiple of WebAssembly's page size. */
  readonly size: number;
  #fd: number;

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

  /** Replaces the reserved range at that address by a copy-on-write mapping. */
  mapAt(address: bigint): void {
    if (this.size > 0) map(address, this.size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED, this.#fd);
  }

  /** Existing mappings stay valid. */
  close(): void {
    if (this.#fd >= 0) c.close(this.#fd);
    this.#fd = -1;
  }
}
