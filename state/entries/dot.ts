import { Packer, Unpacker } from "./bytes.ts";
import { type Author, creatorOf, type NodeId } from "./id.ts";

/**
 * Identifies a write by the record that carried it. A record sets a key at most once, so no two values of a
 * key share a dot. Version vectors count the same record numbers.
 */
export interface Dot {
  readonly author: Author;
  /** 1 to 2^48 − 1. */
  readonly number: number;
}

/**
 * Encodes a value as documents store it: `dot payload`. `node` is the key's node, or the directory for a key
 * without one.
 */
export function packValue(payload: Uint8Array, node: NodeId, { author, number }: Dot): Uint8Array {
  return new Packer().stamp({ at: number, author }, creatorOf(node)).raw(payload).take();
}

/** Throws Malformed for bytes that packValue would not have written. The payload is a view of `value`. */
export function unpackValue(
  value: Uint8Array,
  node: NodeId,
): { readonly dot: Dot; readonly payload: Uint8Array } {
  const unpacker = new Unpacker(value);
  const { at, author } = unpacker.stamp(creatorOf(node));
  return { dot: { author, number: at }, payload: unpacker.restView() };
}

export function payloadOf(value: Uint8Array, node: NodeId): Uint8Array {
  return unpackValue(value, node).payload;
}
