import { concatenate } from "../../../lib/concatenate.ts";
import { Reader } from "./binary_format.ts";
import type { Heads } from "./engine.ts";

/**
 * A sync message that names other heads as its sender's version. The message begins with its type, the number of
 * heads in LEB128, and the heads. Decoding and encoding it again would copy all its changes twice.
 */
export function withHeads(message: Uint8Array, heads: Heads): Uint8Array {
  const reader = new Reader(message);
  const [type] = reader.take(1);
  reader.hashes();
  return concatenate([
    Uint8Array.of(type, ...leb128(heads.length)),
    Uint8Array.fromHex(heads.join("")),
    message.subarray(reader.at),
  ]);
}

function leb128(count: number): number[] {
  return count < 128 ? [count] : [count & 127 | 128, ...leb128(count >> 7)];
}
