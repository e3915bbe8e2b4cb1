import { HASH_BYTES, KEY_BYTES, RECORD_BYTES_MAX } from "../../record/mod.ts";
import { type Author, Malformed, Packer, Unpacker } from "../../tree/mod.ts";
import {
  DIGEST_BYTES,
  packStatement,
  type Statement,
  STATEMENT_BYTES_MAX,
  unpackStatement,
} from "./statement.ts";
import { NUMBER_MAX, packVector, unpackVector, type Vector } from "./vector.ts";
import { concatenate } from "../../../lib/concatenate.ts";

/** The messages of the sync protocol. Each is one byte array that begins with its kind. */
export type Message =
  | Hello
  | Stranger
  | Statements
  | Records
  | Ack
  | Want
  | Chunks
  | Probe
  | Refuse
  | Done;

/**
 * Each side's first message: its identity and version vector. `protocol format` come first in every protocol
 * version, so that any release can report a mismatch.
 */
export interface Hello {
  readonly kind: "hello";
  readonly protocol: number;
  /** The exchange format (`Self.format`). */
  readonly format: number;
  readonly volume: Uint8Array;
  readonly author: Author;
  readonly key: Uint8Array;
  /** For display. */
  readonly name: string;
  readonly vector: Vector;
  /** The digest of all statements that the sender knows. */
  readonly statements: Uint8Array;
}

/** A hello of another protocol version, of which only these fields can be read. */
export interface Stranger {
  readonly kind: "stranger";
  readonly protocol: number;
  readonly format: number;
}

/** Replicas' statements, sent after the hellos if the two digests differ. */
export interface Statements {
  readonly kind: "statements";
  readonly statements: readonly Statement[];
  /** Whether this is the last message of statements. */
  readonly isLast: boolean;
}

/**
 * Records in causal order, packed by packRecord. After a fork search it holds the sender's record at the
 * fork, or nothing if that was pruned.
 */
export interface Records {
  readonly kind: "records";
  readonly records: readonly Uint8Array[];
  readonly isLast: boolean;
}

/** The number of records of this session that the receiver has durably applied or refused. */
export interface Ack {
  readonly kind: "ack";
  readonly count: number;
}

export interface Want {
  readonly kind: "want";
  readonly ids: readonly Uint8Array[];
}

export interface Chunks {
  readonly kind: "chunks";
  /** A chunk has no bytes if the sender lacks it. */
  readonly chunks: readonly { readonly id: Uint8Array; readonly bytes: Uint8Array | undefined }[];
}

/** Sample hashes of an author's records, to find where two chains fork. */
export interface Probe {
  readonly kind: "probe";
  readonly author: Author;
  readonly samples: readonly { readonly number: number; readonly hash: Uint8Array }[];
}

/** Refuses a record and all that depend on it (`record`, `later`), or the whole session. */
export interface Refuse {
  readonly kind: "refuse";
  readonly code: RefuseCode;
  /** The record's author, if the refusal concerns a record. */
  readonly author: Author | undefined;
  readonly number: number;
  /** For display and the log. */
  readonly reason: string;
}

/** All of the sender's records were acknowledged, and it has nothing more to request. */
export interface Done {
  readonly kind: "done";
  /** The sender's statement, if it changed during the session. */
  readonly statement: Statement | undefined;
}

/** Append only, and only with a new protocol number. */
const CODES = [
  /** A record that no replica accepts. */
  "record",
  /** A record that cannot be accepted yet. */
  "later",
  "protocol",
  "format",
  "volume",
  /** A malformed or unrequested message. */
  "message",
  /** Two different records with the same author and number. */
  "fork",
  /** The receiver has records by the sender that the sender itself lacks. */
  "older",
  /** The receiver lacks records that the sender has pruned. */
  "gone",
  /** The sender's disk or database failed. */
  "failed",
] as const;
export type RefuseCode = typeof CODES[number];

export const PROTOCOL = 1;
export const MESSAGE_BYTES_MAX = 2 * 1024 * 1024;
/** The target size of a message. A single larger item is sent alone. */
export const FILL_BYTES = 1024 * 1024;
export const WANT_MAX = 128;
export const SAMPLES_MAX = 32;
const ID_BYTES = 32;
export const CHUNK_BYTES_MAX = 1024 * 1024;
export const REASON_BYTES_MAX = 1024;
const VOLUME_BYTES_MAX = 64;
const NAME_BYTES_MAX = 255;
const FORMAT_MAX = 2 ** 32;
/** Distinguishes the protocol from whatever else may be listening. */
const MAGIC = new TextEncoder().encode("lux9sync");

const KINDS = ["hello", "statements", "records", "ack", "want", "chunks", "probe", "refuse", "done"] as const;

export function packMessage(message: Exclude<Message, Stranger>): Uint8Array {
  // Pack statements before the message, since all Packers share one buffer.
  const statements = message.kind === "statements"
    ? message.statements.map(packStatement)
    : message.kind === "done" && message.statement
    ? [packStatement(message.statement)]
    : [];
  const packer = new Packer().u8(KINDS.indexOf(message.kind) + 1);
  switch (message.kind) {
    case "hello":
      packer.raw(MAGIC).number(message.protocol).number(message.format).bytes(message.volume);
      packer.author(message.author).raw(message.key).text(message.name);
      return packVector(packer, message.vector).raw(message.statements).take();
    case "statements":
      packer.u8(message.isLast ? 1 : 0).number(statements.length);
      for (const each of statements) packer.bytes(each);
      return packer.take();
    case "records":
      packer.u8(message.isLast ? 1 : 0).number(message.records.length);
      for (const each of message.records) packer.bytes(each);
      return packer.take();
    case "ack":
      return packer.number(message.count).take();
    case "want":
      packer.number(message.ids.length);
      for (const id of message.ids) packer.raw(id);
      return packer.take();
    case "chunks":
      // Joined once, since a Packer would copy the bytes as it grows, and again at the end.
      return concatenate([
        packer.number(message.chunks.length).take(),
        ...message.chunks.flatMap((
          { id, bytes },
        ) => [id, new Packer().number(bytes ? bytes.length + 1 : 0).take(), ...bytes ? [bytes] : []]),
      ]);
    case "probe":
      packer.author(message.author).number(message.samples.length);
      for (const { number, hash } of message.samples) packer.number(number).raw(hash);
      return packer.take();
    case "refuse":
      packer.u8(CODES.indexOf(message.code)).u8(message.author ? 1 : 0);
      if (message.author) packer.author(message.author).number(message.number);
      return packer.bytes(cut(message.reason)).take();
    case "done":
      return packer.bytes(statements[0] ?? new Uint8Array()).take();
  }
}

/** Throws Malformed for bytes that packMessage would not have written. */
export function unpackMessage(bytes: Uint8Array): Message {
  if (bytes.length > MESSAGE_BYTES_MAX) {
    throw new Malformed(`A message has ${bytes.length} bytes; the limit is ${MESSAGE_BYTES_MAX}`);
  }
  const unpacker = new Unpacker(bytes);
  const number = unpacker.u8();
  const kind = KINDS[number - 1];
  if (kind === undefined) {
    throw new Malformed(`A message has the unknown kind ${number}; there are ${KINDS.length}`);
  }
  const message = unpackRest(kind, unpacker, bytes.length);
  if (message.kind !== "stranger") unpacker.end();
  return message;
}

function unpackRest(kind: typeof KINDS[number], unpacker: Unpacker, length: number): Message {
  switch (kind) {
    case "hello": {
      if (unpacker.raw(MAGIC.length).some((byte, i) => byte !== MAGIC[i])) {
        throw new Malformed("The other side is not a copy of a volume");
      }
      const protocol = unpacker.number(FORMAT_MAX);
      const format = unpacker.number(FORMAT_MAX);
      if (protocol !== PROTOCOL) return { kind: "stranger", protocol, format };
      return {
        kind,
        protocol,
        format,
        volume: unpacker.bytes(VOLUME_BYTES_MAX),
        author: unpacker.author(),
        key: unpacker.raw(KEY_BYTES),
        name: unpacker.text(NAME_BYTES_MAX),
        vector: unpackVector(unpacker),
        statements: unpacker.raw(DIGEST_BYTES),
      };
    }
    case "statements": {
      const isLast = flag(unpacker);
      const statements = times(unpacker, length, () => unpackStatement(unpacker.bytes(STATEMENT_BYTES_MAX)));
      if (statements.length === 0 && !isLast) throw new Malformed("A message of statements is empty");
      return { kind, isLast, statements };
    }
    case "records": {
      const isLast = flag(unpacker);
      const records = times(unpacker, length, () => unpacker.bytes(RECORD_BYTES_MAX));
      if (records.length === 0 && !isLast) throw new Malformed("A message of records is empty");
      return { kind, isLast, records };
    }
    case "ack":
      return { kind, count: unpacker.number(NUMBER_MAX) };
    case "want":
      return { kind, ids: times(unpacker, WANT_MAX, () => unpacker.raw(ID_BYTES)) };
    case "chunks":
      return {
        kind,
        chunks: times(unpacker, WANT_MAX, () => {
          const id = unpacker.raw(ID_BYTES);
          const size = unpacker.number(CHUNK_BYTES_MAX + 1);
          return { id, bytes: size === 0 ? undefined : unpacker.view(size - 1) };
        }),
      };
    case "probe":
      return {
        kind,
        author: unpacker.author(),
        samples: times(unpacker, SAMPLES_MAX, () => ({
          number: unpacker.number(NUMBER_MAX),
          hash: unpacker.raw(HASH_BYTES),
        })),
      };
    case "refuse": {
      const code = CODES[unpacker.u8()];
      if (code === undefined) throw new Malformed("It is refused for an unknown reason");
      const author = flag(unpacker) ? unpacker.author() : undefined;
      const number = author === undefined ? 0 : unpacker.number(NUMBER_MAX);
      return { kind, code, author, number, reason: unpacker.text(REASON_BYTES_MAX) };
    }
    case "done": {
      const packed = unpacker.bytes(STATEMENT_BYTES_MAX);
      return { kind, statement: packed.length > 0 ? unpackStatement(packed) : undefined };
    }
  }
}

function flag(unpacker: Unpacker): boolean {
  const value = unpacker.u8();
  if (value > 1) throw new Malformed(`A flag is ${value}`);
  return value === 1;
}

/** Reads a counted list. It grows item by item, so a false count allocates nothing. */
function times<T>(unpacker: Unpacker, max: number, one: () => T): T[] {
  const all: T[] = [];
  for (let left = unpacker.number(max); left > 0; left--) all.push(one());
  return all;
}

/** Encodes a reason as UTF-8, truncated to the limit at a character boundary. */
function cut(reason: string): Uint8Array {
  const bytes = new Uint8Array(REASON_BYTES_MAX);
  const { written } = new TextEncoder().encodeInto(reason, bytes);
  return bytes.subarray(0, written);
}
