import {
  type Author,
  compareBytes,
  type DocId,
  type Incoming,
  Malformed,
  newestIn,
  type Put,
  unpackPuts,
} from "../tree/mod.ts";
import { verifySignature } from "../../lib/signing/mod.ts";
import { HASH_BYTES, type SignedRecord } from "./record.ts";

/** The head of one author's chain of records on this replica. */
export interface AuthorState {
  /** The public key of the replica that writes as this author. */
  readonly key: Uint8Array;
  /** The number and hash of the author's last record here. */
  readonly number: number;
  readonly hash: Uint8Array;
  /** That record's causal past: the last record that it had seen of each other author. */
  readonly seen: ReadonlyMap<Author, number>;
}

type Inspect = (changes: Incoming["changes"]) => void;

/**
 * A rejected record. With `isLater` it may become valid once other records have arrived; otherwise no replica
 * accepts it.
 */
export class BadRecord extends Error {
  override readonly name = "BadRecord";

  constructor(message: string, readonly isLater = false) {
    super(message);
  }
}

/**
 * Bounds Lamport clocks. A record holds fewer stamps than this, so an honest clock never exceeds STAMPS_FIRST
 * plus this much for each record in its causal past. A record with a higher clock is rejected. A faulty
 * replica thus needs 2^31 records to exhaust the clock, and leaves the others room to write after it.
 * Wall-clock time plays no part in accepting a record, since a machine's clock may be wrong for a while.
 */
const STAMPS_A_RECORD = 2 ** 16;
/**
 * Up to volume format 5, wall-clock time bounded the Lamport clocks. That bound stays below this value until
 * 2037.
 */
const STAMPS_FIRST = 2 ** 45;
const NONE = new Uint8Array(HASH_BYTES);

/** The highest valid Lamport time after this many records. */
export function clockMax(records: number): number {
  return STAMPS_FIRST + records * STAMPS_A_RECORD;
}

/**
 * The authors of a volume and the head of each one's chain. Whether a record is accepted depends only on the
 * record and its causal past, so all replicas accept the same records.
 */
export class Authors {
  readonly #states: Map<Author, AuthorState>;
  /** The public keys of the replicas that were admitted to the volume. */
  readonly #keys: Map<string, Uint8Array>;

  constructor(states: Iterable<readonly [Author, AuthorState]>, keys: Iterable<Uint8Array>) {
    this.#states = new Map(states);
    this.#keys = new Map(Array.from(keys, (key) => [nameOf(key), key]));
  }

  /** An independent copy, for a dry run of `accept`. */
  fork(): Authors {
    const fork = new Authors(this.#states, []);
    for (const [name, key] of this.#keys) fork.#keys.set(name, key);
    return fork;
  }

  get(author: Author): AuthorState | undefined {
    return this.#states.get(author);
  }

  entries(): Iterable<[Author, AuthorState]> {
    return this.#states;
  }

  keys(): Iterable<Uint8Array> {
    return this.#keys.values();
  }

  has(key: Uint8Array): boolean {
    return this.#keys.has(nameOf(key));
  }

  /**
   * Validates the next record to apply, advances its author's chain and returns its changes. Throws BadRecord
   * and changes nothing if it is invalid. `inspect` may reject the changes by throwing Malformed, and must
   * decide alike on every replica.
   */
  accept(signed: SignedRecord, inspect: Inspect = () => {}): Incoming {
    const { record, hash } = signed;
    const { author, number, previous, seen, vouches } = record;
    const state = this.#states.get(author);
    const bad = (why: string, isLater = false) =>
      new BadRecord(`Record ${number} of ${author}: ${why}`, isLater);

    const next = (state?.number ?? 0) + 1;
    if (number !== next) throw bad(`record ${next} must come first`, number > next);
    if (compareBytes(previous, state?.hash ?? NONE) !== 0) {
      throw bad("it does not follow the record before it");
    }
    const key = state?.key ?? record.key;
    if (key === undefined) {
      throw bad("it is its author's first record, and does not have the key of its copy");
    }
    if (state !== undefined && record.key !== undefined) {
      throw bad("only an author's first record may have a key");
    }
    if (!this.has(key)) throw bad("the copy that wrote it was never added to the volume", true);
    if (!isSignedBy(key, signed)) throw bad("its signature is not from its author");
    for (const { author: other, number: upTo } of seen) {
      if (other === author) throw bad("it lists its own author as seen");
      const known = this.#states.get(other)?.number ?? 0;
      if (upTo > known) {
        throw bad(`it needs record ${upTo} of ${other}, and only ${known} are here`, true);
      }
      if (upTo <= (state?.seen.get(other) ?? 0)) throw bad(`it had seen record ${upTo} of ${other} before`);
    }
    const cumulative = new Map(state?.seen);
    for (const { author: other, number: upTo } of seen) cumulative.set(other, upTo);
    const changes = this.#check(signed, clockMax(countOf(number, cumulative)), bad);
    try {
      inspect(changes);
    } catch (thrown) {
      if (thrown instanceof Malformed) throw bad(thrown.message);
      throw thrown;
    }

    this.#states.set(author, { key, number, hash, seen: cumulative });
    for (const each of vouches) this.#keys.set(nameOf(each), each);
    return { author, number, hasSeen: (dot) => dot.number <= (cumulative.get(dot.author) ?? 0), changes };
  }

  /** Advances the chain with a record that this replica wrote. */
  wrote({ record, hash }: Pick<SignedRecord, "record" | "hash">, key: Uint8Array): void {
    const { author, number, seen, vouches } = record;
    const cumulative = new Map(this.#states.get(author)?.seen);
    for (const each of seen) cumulative.set(each.author, each.number);
    this.#states.set(author, { key, number, hash, seen: cumulative });
    for (const each of vouches) this.#keys.set(nameOf(each), each);
  }

  #check({ record }: SignedRecord, newest: number, bad: (why: string) => BadRecord): Map<DocId, Put[]> {
    const changes = new Map<DocId, Put[]>();
    for (const [doc, bytes] of record.changes) {
      try {
        const puts = unpackPuts(bytes);
        for (const put of puts) {
          const at = newestIn(doc, put);
          if (at > newest) {
            throw new Malformed(`A clock is at ${at}, and after the records before it at most at ${newest}`);
          }
        }
        if (new Set(puts.map(({ key }) => key)).size < puts.length) {
          throw new Malformed("It sets a key twice");
        }
        changes.set(doc, puts);
      } catch (thrown) {
        if (thrown instanceof Malformed) throw bad(`${thrown.message}, in document ${doc}`);
        throw thrown;
      }
    }
    return changes;
  }
}

/** The number of records in a record's causal past, itself included. */
function countOf(number: number, seen: ReadonlyMap<Author, number>): number {
  let count = number;
  for (const each of seen.values()) count += each;
  return count;
}

/**
 * Caches the key that each record's signature was verified with. A dry run would otherwise verify it twice,
 * and that is most of the work.
 */
const verified = new WeakMap<SignedRecord, Uint8Array>();

function isSignedBy(key: Uint8Array, signed: SignedRecord): boolean {
  const before = verified.get(signed);
  if (before && compareBytes(before, key) === 0) return true;
  if (!verifySignature(key, signed.hash, signed.signature)) return false;
  verified.set(signed, key);
  return true;
}

/** Turns bytes into a Map key. */
function nameOf(key: Uint8Array): string {
  return String.fromCharCode(...key);
}
