import { type AttributesRecord, unpackAttributes } from "./attributes.ts";
import { Malformed, Packer, Unpacker } from "./bytes.ts";
import { unpackVersion } from "./content.ts";
import { unpackEdge } from "./edge.ts";
import { creatorOf, type DocId, type NodeId } from "./id.ts";
import { type Key, parseKey, TOUCHED_KEY } from "./key.ts";
import { directoryOf } from "./placement.ts";
import { unpackStamp, unpackTouch, unpackXattr } from "./small_entries.ts";
import type { Stamp } from "./stamp.ts";

/** A write of one key. Without a payload it deletes the key. */
export interface Put {
  readonly key: Key;
  readonly payload: Uint8Array | undefined;
}

export const KEY_BYTES_MAX = 512;
/** The largest payload is a tombstone that lists the maximum number of versions. */
export const PAYLOAD_BYTES_MAX = 256 * 1024;

/** Encodes a record's writes to one document: `count (key [0 | 1 + length, payload])…`. */
export function packPuts(puts: readonly Put[]): Uint8Array {
  const packer = new Packer().number(puts.length);
  for (const { key, payload } of puts) {
    packer.text(key).number(payload === undefined ? 0 : payload.length + 1);
    if (payload) packer.raw(payload);
  }
  return packer.take();
}

/** Throws Malformed for bytes that packPuts would not have written. */
export function unpackPuts(bytes: Uint8Array): Put[] {
  const unpacker = new Unpacker(bytes);
  // Each takes two bytes at least.
  const count = unpacker.number(bytes.length / 2);
  const puts: Put[] = [];
  for (let i = 0; i < count; i++) {
    const key = unpacker.text(KEY_BYTES_MAX);
    const length = unpacker.number(PAYLOAD_BYTES_MAX + 1);
    puts.push({ key, payload: length === 0 ? undefined : unpacker.raw(length - 1) });
  }
  unpacker.end();
  return puts;
}

/** The highest Lamport time in a put, or 0 for a deletion. Throws Malformed for an invalid key or payload. */
export function newestIn(doc: DocId, { key, payload }: Put): number {
  const parts = parseKey(key);
  if (parts === undefined && key !== TOUCHED_KEY) throw new Malformed("A key is unknown to this program");
  if (payload === undefined) return 0;
  const stamps = parts
    ? stampsIn(parts.node, parts.kind, payload)
    : [unpackTouch(payload, directoryOf(doc)).stamp];
  return stamps.reduce((newest, { at }) => Math.max(newest, at), 0);
}

type Kind = NonNullable<ReturnType<typeof parseKey>>["kind"];

function stampsIn(node: NodeId, kind: Kind, payload: Uint8Array): Stamp[] {
  switch (kind) {
    case "edge": {
      const { stamp, removed, attributes } = unpackEdge(payload, node);
      return [
        stamp,
        ...removed?.seen ?? [],
        ...removed?.kept ?? [],
        ...attributes ? stampsOf(attributes) : [],
      ];
    }
    case "attributes": {
      const unpacker = new Unpacker(payload);
      const record = unpackAttributes(unpacker, creatorOf(node));
      unpacker.end();
      return stampsOf(record);
    }
    case "content":
    case "lost": {
      const { stamp, bases = [] } = unpackVersion(payload, node);
      return [stamp, ...bases.flatMap(({ stamps }) => stamps)];
    }
    case "resolved":
      return [unpackStamp(payload, node)];
    case "xattr":
      return [unpackXattr(payload, node).stamp];
  }
}

function stampsOf({ stamp, stamps }: AttributesRecord): Stamp[] {
  return [stamp, ...Object.values(stamps)];
}
