import { z } from "zod";

/**
 * A cache file is the output, then its metadata as JSON, then `length[4] "lux9"`. The output comes first, so
 * that it can be written before the metadata is known.
 */
const MAGIC = new TextEncoder().encode("lux9");
export const TRAILER_BYTES_MAX = 8192;
const FOOT_BYTES = 8;

export const ABOUT = z.strictObject({
  /** SHA-256 of the output, hex. */
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  size: z.number().int().nonnegative(),
  /** The run's cost: wasmtime's units, microseconds, bytes. */
  fuel: z.number().nonnegative(),
  wallUs: z.number().nonnegative(),
  memoryBytes: z.number().nonnegative(),
  /** The module's standard error. */
  notes: z.string().optional(),
  /** The part of it that came before the output was long. It counts if the next stage does not read the output to its end. */
  firstNotes: z.string().optional(),
  /** The module has not read its input to the end. */
  hasStoppedEarly: z.literal(true).optional(),
  /** The stages before it were cancelled. Its notes then include theirs, and each names its module. */
  hasAllNotes: z.literal(true).optional(),
  /** The run has asked for this, so the result is kept for its own build at most. */
  asked: z.enum(["the date", "secure random bytes"]).optional(),
  /** The other node that made it. Costs and notes are then those of the whole pipeline, and each note names its module. */
  node: z.string().optional(),
});

/** A result's metadata, stored in its trailer. */
export type About = z.infer<typeof ABOUT>;

export function encodeTrailer(about: About): Uint8Array<ArrayBuffer> {
  const json = new TextEncoder().encode(JSON.stringify(about));
  const bytes = new Uint8Array(json.byteLength + FOOT_BYTES);
  bytes.set(json);
  new DataView(bytes.buffer).setUint32(json.byteLength, json.byteLength, true);
  bytes.set(MAGIC, json.byteLength + 4);
  return bytes;
}

/** Reads the end of a file of `fileBytes`; undefined where it was not written whole. */
export function decodeTrailer(end: Uint8Array, fileBytes: number): About | undefined {
  const foot = end.byteLength - FOOT_BYTES;
  if (foot < 0 || MAGIC.some((byte, i) => end[foot + 4 + i] !== byte)) return undefined;
  const length = new DataView(end.buffer, end.byteOffset, end.byteLength).getUint32(foot, true);
  if (length > foot) return undefined;
  try {
    const about = ABOUT.parse(JSON.parse(new TextDecoder().decode(end.subarray(foot - length, foot))));
    return about.size + length + FOOT_BYTES === fileBytes ? about : undefined;
  } catch {
    return undefined;
  }
}
