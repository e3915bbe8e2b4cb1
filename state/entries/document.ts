import type { DocId } from "./id.ts";
import type { Key } from "./key.ts";

/**
 * A flat map from keys to packed values. Each key is a multi-value register: concurrent writes leave sibling
 * values, until a write that has seen them all replaces them. `TreeWriter.receive` decides which values stay.
 * Automerge implements this interface (`state/automerge`), and the tree uses nothing else of Automerge.
 */
export interface TreeDocument {
  readonly id: DocId;
  /** The number of keys. */
  readonly size: number;
  /**
   * How many times keys were ever set: the excess over `size` is history. Saving may drop some history, so
   * the caller that loads a document restores this count.
   */
  operations: number;
  keys(): string[];
  /**
   * The key's values, in no order; empty for a missing key. A value of another type than bytes is returned as
   * zero bytes.
   */
  get(key: Key): readonly Uint8Array[];
  /**
   * Replaces a key's values with one value, none, or several siblings, as part of the change that the next
   * `commit` ends. `isNew` promises that no earlier change set the key, which saves a lookup.
   */
  set(key: Key, values: readonly Uint8Array[], isNew?: boolean): void;
  commit(): void;
  save(): Uint8Array;
  free(): void;
}

/** Creates and loads documents. `actor` is Automerge's actor id: hexadecimal, and unique to this process. */
export interface DocumentCore {
  create(id: DocId, actor: string): TreeDocument;
  /** Throws BadDocument if the bytes are not a saved document. */
  load(id: DocId, saved: Uint8Array, actor: string): TreeDocument;
}

/** Thrown for bytes that do not load as a document. */
export class BadDocument extends Error {
  override readonly name = "BadDocument";
}
