import { c, errno, failure } from "../../../os/libc/mod.ts";
import { abi, Capability, Fuse, IO_BYTES_MAX, PAGE_BYTES } from "./abi.ts";

/** The parts of the protocol that are newer than Linux 4.18 and that programs can notice. */
export interface KernelFeatures {
  /** A request carries more than 32 pages. Since Linux 4.20. */
  readonly hasLargeRequests: boolean;
  /** A direct write says whether it has to clear the setuid and setgid bits. Since Linux 5.2. */
  readonly marksSetidWrites: boolean;
  /** FOPEN_STREAM and FOPEN_NOFLUSH: a call that waits on a stream blocks no other. Since Linux 5.16. */
  readonly hasIndependentStreams: boolean;
  /** Files that bypass the page cache can have shared mappings. Since Linux 6.6. */
  readonly mapsDirectFiles: boolean;
}

/** The versions are those of the changelog in linux/fuse.h. */
export function featuresOf(
  { minor, flags, flags2 }: { minor: number; flags: number; flags2: number },
): KernelFeatures {
  // Without INIT_EXT, the request ends before flags2.
  const upperFlags = flags & Capability.INIT_EXT ? flags2 : 0;
  return {
    hasLargeRequests: (flags & Capability.MAX_PAGES) !== 0,
    marksSetidWrites: minor >= 31,
    hasIndependentStreams: minor >= 35,
    mapsDirectFiles: (upperFlags & Fuse.DIRECT_IO_ALLOW_MMAP / 2 ** 32) !== 0,
  };
}

/** Reads INIT, the first request of a new mount, and leaves it unanswered. */
export function readFeatures(fd: number): KernelFeatures {
  const bytes = new Uint8Array(IO_BYTES_MAX + PAGE_BYTES);
  if (c.read(fd, bytes, bytes.length) < 0) throw failure(errno(), "Cannot read /dev/fuse");
  return featuresOf(abi.init_in.read(new DataView(bytes.buffer), abi.in_header.bytes));
}
