import { createHash } from "node:crypto";
import { type CopyKey, KEY_BYTES, SIGNATURE_BYTES, verifySignature } from "../../record/mod.ts";
import { type Author, compareBytes, Malformed, Packer, Unpacker } from "../../tree/mod.ts";
import { type Numbers, packNumbers, unpackNumbers } from "./vector.ts";

/**
 * A replica's signed acknowledgement of its durable version vector. Replicas gossip statements, so each
 * learns the progress of all registered replicas, even of those that it never meets.
 */
export interface Statement {
  /** The replica's public key. */
  readonly key: Uint8Array;
  /** The author that the replica writes as. */
  readonly author: Author;
  /** The replica's version vector, including its own records. */
  readonly numbers: Numbers;
  /** Seconds since 1970, whole. */
  readonly time: number;
  readonly signature: Uint8Array;
}

const TIME_MAX = 2 ** 40;
/** The length of the digest of all statements. */
export const DIGEST_BYTES = 16;
/** A longer statement would list more authors than fit in a message. */
export const STATEMENT_BYTES_MAX = 512 * 1024;

export function sign(said: Pick<Statement, "author" | "numbers" | "time">, key: CopyKey): Statement {
  const { author, numbers, time } = said;
  const statement = { author, numbers, time, key: key.publicKey };
  return { ...statement, signature: key.sign(hashOf(statement)) };
}

/** Verifies the signature against the statement's own key. */
export function isSigned(statement: Statement): boolean {
  return verifySignature(statement.key, hashOf(statement), statement.signature);
}

/**
 * Identifies a statement's speaker by author and key, so that one key cannot speak for another key's author.
 */
export function speakerOf({ key, author }: Pick<Statement, "key" | "author">): string {
  return author + Reflect.apply(String.fromCharCode, undefined, key);
}

/**
 * Whether `a` is a later statement of the speaker than `b`. A version vector only grows, so the sums decide
 * before the times.
 */
export function isNewer(a: Statement, b: Statement): boolean {
  const inA = total(a);
  const inB = total(b);
  return inA > inB || inA === inB && a.time > b.time;
}

function total({ numbers }: Statement): number {
  let sum = 0;
  for (const number of numbers.values()) sum += number;
  return sum;
}

/** A digest that does not depend on the order of the statements. */
export function digestOf(statements: Iterable<Statement>): Uint8Array {
  const hash = createHash("sha256");
  for (const each of Array.from(statements, hashOf).sort(compareBytes)) hash.update(each);
  return new Uint8Array(hash.digest()).slice(0, DIGEST_BYTES);
}

/** `key author time numbers signature` */
export function packStatement({ key, author, time, numbers, signature }: Statement): Uint8Array {
  const packer = new Packer().raw(key).author(author).number(time);
  return packNumbers(packer, numbers).raw(signature).take();
}

/** Throws Malformed for bytes that packStatement would not have written. */
export function unpackStatement(bytes: Uint8Array): Statement {
  if (bytes.length > STATEMENT_BYTES_MAX) {
    throw new Malformed(`A statement has ${bytes.length} bytes; the limit is ${STATEMENT_BYTES_MAX}`);
  }
  const unpacker = new Unpacker(bytes);
  const key = unpacker.raw(KEY_BYTES);
  const author = unpacker.author();
  const time = unpacker.number(TIME_MAX);
  const numbers = unpackNumbers(unpacker);
  const signature = unpacker.raw(SIGNATURE_BYTES);
  unpacker.end();
  return { key, author, time, numbers, signature };
}

function hashOf({ key, author, time, numbers }: Omit<Statement, "signature">): Uint8Array {
  const hash = createHash("sha256").update(`lux9 statement 1:${author}:${time}:`).update(key);
  const sorted = [...numbers].sort(([a], [b]) => a < b ? -1 : 1);
  return hash.update(sorted.map(([author, number]) => `${author}:${number}:`).join("")).digest();
}
