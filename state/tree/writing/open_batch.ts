import {
  type Author,
  type DocId,
  type Documents,
  type Key,
  type NodeId,
  packPuts,
  packValue,
} from "../../entries/mod.ts";

/** The puts of each changed document, packed by `packPuts`. */
export type Changes = ReadonlyMap<DocId, Uint8Array>;

/**
 * The approximate size limit of a record, so that each fits in one message. A larger batch becomes several
 * records. Every stamp comes with a key of at least 13 bytes, so a record holds some 30,000 stamps at most;
 * replicas accept 65,536 (`state/record/authors.ts`).
 */
const RECORD_BYTES = 512 * 1024;
/** An estimate of the length prefixes of one put or one document. */
const LENGTH_BYTES = 4;

/**
 * A batch of this author's writes. They go into the documents at once, and into as many records as their size
 * needs.
 */
export class OpenBatch {
  readonly #documents: Documents;
  readonly #author: Author;
  /** The number of the open record. */
  #number: number;
  /** The open record's puts, by document. */
  readonly #open = new Map<DocId, Map<Key, Uint8Array | undefined>>();
  /** The open record's approximate size. */
  #openBytes = 0;
  /** Records that are full. */
  #records: Changes[] = [];
  readonly #changed = new Set<DocId>();

  /** `number` is the first record's number. */
  constructor(documents: Documents, author: Author, number: number) {
    this.#documents = documents;
    this.#author = author;
    this.#number = number;
  }

  get isEmpty(): boolean {
    return this.#changed.size === 0;
  }

  /** Without a payload, deletes the key. `isNew` says that this batch created the node. */
  set(doc: DocId, key: Key, payload: Uint8Array | undefined, node: NodeId, isNew: boolean): void {
    const dot = { author: this.#author, number: this.#number };
    const values = payload === undefined ? [] : [packValue(payload, node, dot)];
    (this.#documents.get(doc) ?? this.#documents.create(doc)).set(key, values, isNew);
    this.#changed.add(doc);
    let open = this.#open.get(doc);
    if (open === undefined) {
      this.#open.set(doc, open = new Map());
      this.#openBytes += doc.length + LENGTH_BYTES;
    }
    open.set(key, payload);
    this.#openBytes += key.length + (payload?.length ?? 0) + LENGTH_BYTES;
    if (this.#openBytes >= RECORD_BYTES) this.#endRecord();
  }

  /** Ends the batch and begins the next one. Gives its records, in order. */
  commit(): Changes[] {
    this.#endRecord();
    for (const id of this.#changed) this.#documents.get(id)?.commit();
    this.#changed.clear();
    const records = this.#records;
    this.#records = [];
    return records;
  }

  /** Skips a record number, which a record without changes has used. Call it between batches. */
  passRecord(): void {
    this.#number++;
  }

  /** Closes the open record, so that further puts go into the next. */
  #endRecord(): void {
    if (this.#open.size === 0) return;
    const pack = (puts: ReadonlyMap<Key, Uint8Array | undefined>) =>
      packPuts(Array.from(puts, ([key, payload]) => ({ key, payload })));
    this.#records.push(new Map(Array.from(this.#open, ([id, puts]) => [id, pack(puts)])));
    this.#open.clear();
    this.#openBytes = 0;
    this.#number++;
  }
}
