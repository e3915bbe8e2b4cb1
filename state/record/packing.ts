import { type Author, type DocId, Malformed, Packer, parseDocId, Unpacker } from "../tree/mod.ts";
import { KEY_BYTES, SIGNATURE_BYTES } from "../../lib/signing/mod.ts";
import {
  type Extensions,
  HASH_BYTES,
  hashOf,
  type Record,
  RECORD_BYTES_MAX,
  type SignedRecord,
} from "./record.ts";

const VOUCHES_MAX = 64;
/** The most dependencies that one record lists. A writer with more writes several records. */
export const SEEN_MAX = 4096;
const NUMBER_MAX = 2 ** 48 - 1;
const TIME_MAX = 2 ** 40;
const DOC_BYTES_MAX = 64;
/** The limits on one record's extensions: their number and their total size. */
export const EXTENSIONS_MAX = 64;
export const EXTENSION_BYTES_MAX = 64 * 1024;
const EXTENSION_ID_MAX = 2 ** 32 - 1;

/**
 * `author number previous time key vouches seen changes extensions signature`. The hash is left out, since
 * every receiver computes it.
 */
export function packRecord({ record, signature }: SignedRecord): Uint8Array {
  const { author, number, previous, time, key, vouches, seen, changes, extensions } = record;
  const packer = new Packer().author(author).number(number).raw(previous).number(time);
  packer.bytes(key ?? new Uint8Array()).number(vouches.length);
  for (const each of vouches) packer.raw(each);
  packer.number(seen.length);
  for (const { author, number } of seen) packer.author(author).number(number);
  packer.number(changes.size);
  for (const [doc, puts] of changes) packer.text(doc).bytes(puts);
  return addExtensions(packer, extensions).raw(signature).take();
}

/** Throws Malformed for bytes that packRecord would not have written. */
export function unpackRecord(bytes: Uint8Array): SignedRecord {
  if (bytes.length > RECORD_BYTES_MAX) {
    throw new Malformed(`A record has ${bytes.length} bytes; the limit is ${RECORD_BYTES_MAX}`);
  }
  const unpacker = new Unpacker(bytes);
  const author = unpacker.author();
  const number = unpacker.number(NUMBER_MAX);
  if (number === 0) throw new Malformed("A record has number 0, but the first number is 1");
  const previous = unpacker.raw(HASH_BYTES);
  const time = unpacker.number(TIME_MAX);
  const key = unpacker.bytes(KEY_BYTES);
  if (key.length !== 0 && key.length !== KEY_BYTES) {
    throw new Malformed(`A key has ${key.length} bytes, not ${KEY_BYTES}`);
  }
  const vouches = Array.from({ length: unpacker.number(VOUCHES_MAX) }, () => unpacker.raw(KEY_BYTES));
  const seen = Array.from({ length: unpacker.number(SEEN_MAX) }, () => ({
    author: unpacker.author(),
    number: unpacker.number(NUMBER_MAX),
  }));
  if (new Set(seen.map(({ author }) => author)).size < seen.length) {
    throw new Malformed("A record lists an author twice");
  }
  const changes = new Map<DocId, Uint8Array>();
  // Each takes two bytes at least.
  for (let left = unpacker.number(bytes.length / 2); left > 0; left--) {
    const doc = parseDocId(unpacker.text(DOC_BYTES_MAX));
    if (doc === undefined || changes.has(doc)) {
      throw new Malformed("A record has an invalid or repeated document name");
    }
    changes.set(doc, unpacker.bytes(RECORD_BYTES_MAX));
  }
  const extensions = takeExtensions(unpacker);
  const signature = unpacker.raw(SIGNATURE_BYTES);
  unpacker.end();
  const record: Record = {
    author,
    number,
    previous,
    time,
    vouches,
    seen,
    changes,
    ...key.length > 0 ? { key } : {},
    ...extensions ? { extensions } : {},
  };
  return { record, hash: hashOf(record), signature };
}

/** Encodes a record's extensions for the database. Empty if there are none. */
export function packExtensions(extensions: Extensions | undefined): Uint8Array {
  return extensions && extensions.size > 0
    ? addExtensions(new Packer(), extensions).take()
    : new Uint8Array();
}

export function unpackExtensions(bytes: Uint8Array): Extensions | undefined {
  return bytes.length === 0 ? undefined : takeExtensions(new Unpacker(bytes));
}

/** `count (id bytes)…`, ids ascending. */
function addExtensions(packer: Packer, extensions: Extensions = new Map()): Packer {
  packer.number(extensions.size);
  for (const [id, bytes] of [...extensions].sort(([a], [b]) => a - b)) packer.number(id).bytes(bytes);
  return packer;
}

function takeExtensions(unpacker: Unpacker): Extensions | undefined {
  const extensions = new Map<number, Uint8Array>();
  let last = -1;
  let bytesLeft = EXTENSION_BYTES_MAX;
  for (let left = unpacker.number(EXTENSIONS_MAX); left > 0; left--) {
    const id = unpacker.number(EXTENSION_ID_MAX);
    if (id <= last) throw new Malformed(`Extension ${id} of a record comes after ${last}`);
    const bytes = unpacker.bytes(bytesLeft);
    extensions.set(last = id, bytes);
    bytesLeft -= bytes.length;
  }
  return extensions.size > 0 ? extensions : undefined;
}

/** Encodes `AuthorState.seen` for the database. */
export function packSeen(seen: ReadonlyMap<Author, number>): Uint8Array {
  const packer = new Packer().number(seen.size);
  for (const [author, number] of seen) packer.author(author).number(number);
  return packer.take();
}

export function unpackSeen(bytes: Uint8Array): Map<Author, number> {
  const unpacker = new Unpacker(bytes);
  const seen = new Map<Author, number>();
  for (let left = unpacker.number(bytes.length); left > 0; left--) {
    seen.set(unpacker.author(), unpacker.number(NUMBER_MAX));
  }
  unpacker.end();
  return seen;
}
