import type { z } from "zod";
import { writeAll } from "../../../lib/io/write_all.ts";
import { type Duplex, NineError } from "../../../9p/mod.ts";
import { readExactly } from "../tls/mod.ts";

/** Messages on the network's own streams are `length[4] bytes[length]`, the length little-endian. */
const HEAD_BYTES = 4;

export async function writeParcel(to: Duplex, bytes: Uint8Array): Promise<void> {
  const parcel = new Uint8Array(HEAD_BYTES + bytes.length);
  new DataView(parcel.buffer).setUint32(0, bytes.length, true);
  parcel.set(bytes, HEAD_BYTES);
  await writeAll(to, parcel);
}

/** Throws EPROTO for a longer message, before allocating it, and ECONNRESET at the end of the stream. */
export async function readParcel(from: Duplex, bytesMax: number): Promise<Uint8Array> {
  const length = new DataView((await readExactly(from, HEAD_BYTES)).buffer).getUint32(0, true);
  if (length > bytesMax) throw new NineError("EPROTO", `A message of ${length} bytes; allowed: ${bytesMax}`);
  return await readExactly(from, length);
}

export function writeJson(to: Duplex, value: unknown): Promise<void> {
  return writeParcel(to, new TextEncoder().encode(JSON.stringify(value)));
}

/** Throws EPROTO if the bytes do not fit the schema. */
export function parseJson<T>(schema: z.ZodType<T>, bytes: Uint8Array): T {
  try {
    return schema.parse(JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes)));
  } catch {
    throw new NineError("EPROTO", `A message of ${bytes.length} bytes is malformed`);
  }
}
