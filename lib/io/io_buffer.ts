/** A cache line. */
const SHIFT_BYTES = 64;

/**
 * A buffer for the kernel to copy into. It does not begin where its ArrayBuffer does. A large ArrayBuffer begins 16 bytes into a
 * page, and AMD's Zen 3 takes seven times as long for a copy whose target lies 1 to 31 bytes further into its page than its
 * source: 44 instead of 6 µs for a read of 64 KiB (glibc bug 30994).
 */
export function ioBuffer(bytes: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(new ArrayBuffer(SHIFT_BYTES + bytes), SHIFT_BYTES);
}
