import { createHash } from "node:crypto";
import type { Author, DocId } from "../tree/mod.ts";

/**
 * A causal dependency: the writer had applied this author's records up to `number`. A record lists only the
 * dependencies that are new since its author's previous record.
 */
export interface Seen {
  readonly author: Author;
  readonly number: number;
}

/** One replica's changes to the documents in one transaction, or a part of them. */
export interface Record {
  /** The incarnation of the replica that wrote the record. */
  readonly author: Author;
  /** The position in the author's chain, from 1. */
  readonly number: number;
  /** The hash of the author's previous record; 32 zero bytes in the first. */
  readonly previous: Uint8Array;
  /** Seconds since 1970, whole. */
  readonly time: number;
  /** The replica's public key, in the author's first record only. */
  readonly key?: Uint8Array;
  /** The public keys of replicas that the author admits to the volume. */
  readonly vouches: readonly Uint8Array[];
  /** Dependencies on other authors, at most one for each. */
  readonly seen: readonly Seen[];
  /** The puts of each document, packed by `packPuts`. */
  readonly changes: ReadonlyMap<DocId, Uint8Array>;
  /**
   * Fields for later releases, by number. A replica stores and forwards an unknown field, and otherwise
   * ignores it.
   */
  readonly extensions?: Extensions;
}

export type Extensions = ReadonlyMap<number, Uint8Array>;

/** A record as replicas exchange it. */
export interface SignedRecord {
  readonly record: Record;
  readonly hash: Uint8Array;
  readonly signature: Uint8Array;
}

/** Room for half a megabyte of puts, the put that crosses that limit, and all other fields. */
export const RECORD_BYTES_MAX = 1024 * 1024;
export const HASH_BYTES = 32;

/**
 * SHA-256 over all fields in a fixed order, with their lengths. A record without extensions hashes as it did
 * before extensions existed.
 */
export function hashOf(record: Record): Uint8Array {
  const { author, number, previous, time, key, vouches, seen, changes, extensions } = record;
  const hash = createHash("sha256");
  if (extensions && extensions.size > 0) {
    hash.update(`lux9 record 2:${extensions.size}:`);
    for (const [id, bytes] of [...extensions].sort(([a], [b]) => a - b)) {
      hash.update(`${id}:${bytes.byteLength}:`).update(bytes);
    }
  } else hash.update("lux9 record 1:");
  hash.update(`${author}:${number}:${time}:`).update(previous);
  hash.update(`${key?.length ?? 0}:`).update(key ?? new Uint8Array());
  hash.update(`${vouches.length}:`);
  for (const each of vouches) hash.update(each);
  hash.update(`${seen.length}:`);
  for (const { author, number } of seen) hash.update(`${author}:${number}:`);
  for (const [doc, puts] of [...changes].sort(([a], [b]) => a < b ? -1 : 1)) {
    hash.update(`${doc.length}:${doc}${puts.byteLength}:`).update(puts);
  }
  return new Uint8Array(hash.digest());
}
