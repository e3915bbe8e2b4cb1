import type { DatabaseSync } from "node:sqlite";
import { automerge } from "../automerge/mod.ts";
import { NineError } from "../../os/mod.ts";
import {
  type AuthorState,
  clockMax,
  type CopyKey,
  hashOf,
  KEY_BYTES,
  type SignedRecord,
  verifySignature,
} from "../record/mod.ts";
import { Journal, StoredDocuments } from "../store/mod.ts";
import {
  type Author,
  compareBytes,
  directoryOf,
  type DocId,
  type Documents,
  type Key,
  newestIn,
  type NodeId,
  parseKey,
  ROOT,
  unpackValue,
} from "../tree/mod.ts";
import { numbersOf } from "./replica_progress.ts";

type Numbers = ReadonlyMap<Author, number>;

/** A value of a document, decoded, with its dot. */
export interface Held {
  readonly value: Uint8Array;
  readonly payload: Uint8Array;
  readonly author: Author;
  readonly number: number;
}

/** The merge of one key: its local and remote values, and those of each that survive. */
interface Merged {
  readonly before: readonly Held[];
  readonly there: readonly Held[];
  readonly kept: readonly Held[];
  readonly come: readonly Held[];
  /** Whether the other replica has not seen this value. */
  readonly isNews: (held: Held) => boolean;
}

/** Another replica's state, in a separate database that holds only documents, journal and authors. */
export class RemoteState {
  readonly documents: StoredDocuments;
  readonly journal: Journal;
  readonly #db: DatabaseSync;
  readonly #numbers: Numbers;
  /** The highest valid Lamport time in this state. */
  readonly #clockMax: number;
  /** Nodes with writes that one side has not seen, and the directories of such names. */
  readonly #needed = new Set<NodeId>();
  /** Entries that one side has, and the other has seen and deleted. */
  readonly #dropped = new Map<NodeId, [DocId, Key, Uint8Array][]>();

  constructor(db: DatabaseSync, self: { readonly author: Author; readonly key: CopyKey }) {
    this.#db = db;
    this.documents = new StoredDocuments(db, automerge);
    this.journal = new Journal(db, self);
    this.#numbers = numbersOf(this.journal.authors);
    this.#clockMax = clockMax(this.#numbers.values().reduce((sum, number) => sum + number, 0));
  }

  /**
   * Throws EINVAL if the two states have forked chains of an author. The replicas must first resolve that in
   * a session.
   */
  checkNoFork(own: Journal, except?: Author): void {
    for (const [author, { number, hash }] of this.journal.authors.entries()) {
      if (author === except) continue;
      const mine = own.authors.get(author);
      const other = mine &&
        (number <= mine.number
          ? { own: own.hashOf(author, number), theirs: hash }
          : { own: mine.hash, theirs: this.journal.hashOf(author, mine.number) });
      if (!other?.own || !other.theirs || compareBytes(other.own, other.theirs) === 0) continue;
      throw new NineError(
        "EINVAL",
        `Two copies have the same identity, ${author}: exchange records before one takes the other's state`,
      );
    }
  }

  /** The other replica's heads and records of the authors for which it is ahead. */
  newer(own: Journal): {
    states: Map<Author, AuthorState>;
    keys: Uint8Array[];
    records: SignedRecord[];
    numbers: Numbers;
  } {
    const states = new Map<Author, AuthorState>();
    for (const [author, state] of this.journal.authors.entries()) {
      if (state.number > (own.authors.get(author)?.number ?? 0)) states.set(author, state);
    }
    const keys = [...this.journal.authors.keys()].filter(({ length }) => length === KEY_BYTES);
    return { states, keys, records: this.#records(states), numbers: this.#numbers };
  }

  /**
   * The state-based merge: yields each key whose values change in the `own` documents. A value survives if
   * both sides have it, or if the side without it has not seen it. The result is the same as if the missing
   * records had been exchanged.
   *
   *     A: rm old (and prunes the record while B is away)
   *     B: creates new
   *     Both show: new, and no old
   */
  *merged(
    own: Documents & Pick<StoredDocuments, "ids">,
    journal: Journal,
  ): Generator<[DocId, Key, Uint8Array[]]> {
    const numbers = numbersOf(journal.authors);
    for (const id of new Set([...this.documents.ids(), ...own.ids()])) {
      const mine = own.get(id);
      const theirs = this.documents.get(id);
      for (const key of new Set([...mine?.keys() ?? [], ...theirs?.keys() ?? []])) {
        const before = heldIn(id, key, mine?.get(key));
        const there = heldIn(id, key, theirs?.get(key));
        for (const held of there) this.#check(id, key, held);
        // A value that the other side has seen but no longer has was overwritten or deleted there.
        const stays = (held: Held, seen: Numbers, others: readonly Held[]) =>
          held.number > (seen.get(held.author) ?? 0) ||
          others.some(({ author, number }) => author === held.author && number === held.number);
        const kept = before.filter((held) => stays(held, this.#numbers, there));
        const come = there.filter((held) => held.number > (numbers.get(held.author) ?? 0));
        this.#note(id, key, {
          before,
          there,
          kept,
          come,
          isNews: (held) => held.number > (this.#numbers.get(held.author) ?? 0),
        });
        if (come.length === 0 && kept.length === before.length) continue;
        yield [id, key, [...kept, ...come].map(({ value }) => value)];
      }
      this.documents.trim();
    }
  }

  /**
   * After the merge: the entries to write again, because one side trimmed a node that the other wrote to
   * concurrently. `hasPlace` says whether the node still has an edge, even a tombstone.
   *
   *     A: rm d/f, rmdir d (and trims the tombstones while B is away)
   *     B: writes "new" to d/f
   *     Both show: d/f = "new"
   */
  *toRewrite(hasPlace: (node: NodeId) => boolean): Generator<[DocId, Key, Uint8Array]> {
    // The loop adds parent directories to the set that it iterates.
    for (const node of this.#needed) {
      if (node === ROOT || hasPlace(node)) continue;
      for (const [doc, key, payload] of this.#dropped.get(node) ?? []) {
        yield [doc, key, payload];
        if (parseKey(key)?.kind === "edge") this.#needed.add(directoryOf(doc));
      }
    }
  }

  /** The values that this replica has not seen, in the shape of records' changes. */
  *unseen(journal: Journal): Generator<ReadonlyMap<DocId, { key: Key; payload: Uint8Array }[]>> {
    const numbers = numbersOf(journal.authors);
    for (const id of this.documents.ids()) {
      const document = this.documents.get(id);
      const puts = document?.keys().flatMap((key) =>
        heldIn(id, key, document.get(key)).filter(({ author, number }) => number > (numbers.get(author) ?? 0))
          .map(({ payload }) => ({ key, payload }))
      );
      if (puts) yield new Map([[id, puts]]);
      this.documents.trim();
    }
  }

  free(): void {
    this.documents.free();
    this.#db.close();
  }

  #note(doc: DocId, key: Key, { before, there, kept, come, isNews }: Merged): void {
    const parts = parseKey(key);
    if (parts === undefined) return;
    if (come.length > 0 || kept.some(isNews)) {
      this.#needed.add(parts.node);
      if (parts.kind === "edge") this.#needed.add(directoryOf(doc));
    } else if (kept.length === 0) {
      const { payload } = [...there, ...before].at(-1)!;
      this.#dropped.getOrInsert(parts.node, []).push([doc, key, payload]);
    }
  }

  #check(doc: DocId, key: Key, { author, number, payload }: Held): void {
    const isAhead = newestIn(doc, { key, payload }) > this.#clockMax;
    if (!isAhead && number <= (this.#numbers.get(author) ?? 0)) return;
    throw new NineError(
      "EINVAL",
      `Key ${key} of document ${doc} is of record ${number} of ${author}, ${
        isAhead ? "with a clock that is far ahead" : "which the other copy does not have"
      }`,
    );
  }

  /** The records of those authors whose chains are intact and signed up to their heads. */
  #records(states: ReadonlyMap<Author, AuthorState>): SignedRecord[] {
    const found: SignedRecord[] = [];
    const last = new Map<Author, SignedRecord>();
    const bad = new Set<Author>();
    for (const signed of this.journal.all()) {
      const { author, number, previous } = signed.record;
      const state = states.get(author);
      if (state === undefined) continue;
      const before = last.get(author);
      const follows = before === undefined ||
        before.record.number + 1 === number && compareBytes(before.hash, previous) === 0;
      const isGood = follows && compareBytes(hashOf(signed.record), signed.hash) === 0 &&
        verifySignature(state.key, signed.hash, signed.signature);
      if (!isGood) bad.add(author);
      last.set(author, signed);
      found.push(signed);
    }
    for (const [author, { hash }] of last) {
      if (compareBytes(hash, states.get(author)!.hash) !== 0) bad.add(author);
    }
    return found.filter(({ record }) => !bad.has(record.author));
  }
}

export function heldIn(doc: DocId, key: Key, values: readonly Uint8Array[] = []): Held[] {
  const node = parseKey(key)?.node ?? directoryOf(doc);
  return values.map((value) => {
    const { dot, payload } = unpackValue(value, node);
    return { value, payload, ...dot };
  });
}
