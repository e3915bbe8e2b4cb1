/**
 * Compresses large tables, so that a table and its spare together take the room of one. The result is padded to exactly half
 * of the input. The vault's owner thus learns whether a table fits its half, but not how well it compresses.
 * A vault that compresses its contents reveals that anyway. It pads in finer steps, and takes any gain of a step or more.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { NineError } from "../../../os/mod.ts";
import type { Ref } from "../head/mod.ts";

/** A smaller table saves little, and whether it fits would say more about single files. */
const PLAIN_BYTES_MIN = 1024 * 1024;

/** In a vault that compresses, the limit is low enough for a full bundle of records. */
const FINE_PLAIN_BYTES_MIN = 256 * 1024;
/** Every release appends records to a bundle that is stored in fewer bytes. A full bundle would then outgrow a message. */
const PADDED_BYTES_MIN = 64 * 1024;
const FINE_STEPS = 32;

type Lengths = NonNullable<Ref["zstd"]>;

/** Undefined if the bytes are too few, or do not fit. */
export function halve(
  plain: Uint8Array,
  { padsFinely = false } = {},
): { half: Uint8Array; zstd: Lengths } | undefined {
  if (plain.length < (padsFinely ? FINE_PLAIN_BYTES_MIN : PLAIN_BYTES_MIN)) return undefined;
  const frame = zstdCompressSync(plain, { params: { [constants.ZSTD_c_compressionLevel]: 1 } });
  const step = Math.floor(plain.length / (padsFinely ? FINE_STEPS : 2));
  if (frame.length > (padsFinely ? plain.length - step : step)) return undefined;
  const half = new Uint8Array(Math.max(PADDED_BYTES_MIN, Math.ceil(frame.length / step) * step));
  half.set(frame);
  return { half, zstd: { frameBytes: frame.length, plainBytes: plain.length } };
}

/** Undoes `halve`. Throws EINVAL if the writer has made the object up. */
export function expand(half: Uint8Array, { frameBytes, plainBytes }: Lengths): Uint8Array {
  try {
    const plain = zstdDecompressSync(half.subarray(0, frameBytes), { maxOutputLength: plainBytes });
    // Callers copy by `slice`, which on a Buffer makes a view.
    if (plain.length === plainBytes) return new Uint8Array(plain);
  } catch {
    // A bad frame gets the same error as a wrong length.
  }
  throw new NineError("EINVAL", `An object of the vault does not expand to its ${plainBytes} bytes`);
}
