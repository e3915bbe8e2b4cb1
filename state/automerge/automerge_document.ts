import { createHash } from "node:crypto";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type * as Automerge from "@automerge/automerge";
import { BadDocument, type DocId, type DocumentCore, type Key, type TreeDocument } from "../tree/mod.ts";
import { PendingValues } from "./pending_values.ts";

type Backend = ReturnType<typeof Automerge.getBackend>;

let library: typeof Automerge | undefined;

/**
 * Above this fraction of a document's keys, reading or writing all keys at once is faster than one by one.
 */
const AT_ONCE_PART = 1 / 4;
/** The size of the read cache. One file's keys are read several times in a row. */
const READ_MAX = 8;

/**
 * Documents stored in Automerge. This uses its backend directly: a change of a map of 100,000 keys takes 121
 * ms through the proxy, and 0.1 ms this way. Changes have the time 0, since the packed values carry author
 * and time.
 */
export const automerge: DocumentCore = {
  create: (id, actor) => new AutomergeDocument(id, actor),
  load(id, saved, actor) {
    // Automerge's own `load` makes a JavaScript object of every entry, and takes four times as long.
    const backend = backendOf(actor);
    try {
      // `load` would create a JavaScript object for every entry, and takes four times as long.
      backend.loadIncremental(saved);
    } catch (thrown) {
      throw new BadDocument(`Document ${id} of ${saved.length} bytes does not load: ${reasonOf(thrown)}`);
    }
    return new AutomergeDocument(id, actor, backend);
  },
};

/** Loads a document of volume format 3 or earlier: a saved state, and the Automerge changes since. */
export function loadWithChanges(
  id: DocId,
  saved: Uint8Array,
  changes: readonly Uint8Array[],
  actor: string,
): TreeDocument {
  const backend = backendOf(actor);
  try {
    if (saved.length > 0) backend.loadIncremental(saved);
    backend.applyChanges([...changes]);
  } catch (thrown) {
    throw new BadDocument(`Document ${id} does not load: ${reasonOf(thrown)}`);
  }
  return new AutomergeDocument(id, actor, backend);
}

/**
 * Automerge takes 25 µs to set a key and 13 µs to find one, but only 5 µs a key to build a whole map and 3 µs
 * to export one. So writes stay pending until the document is saved, and many reads or writes are done in
 * bulk.
 */
class AutomergeDocument implements TreeDocument {
  readonly id: DocId;
  operations: number;
  readonly #actor: string;
  /** Undefined while all values are pending. */
  #backend: Backend | undefined;
  /** The number of keys in the backend. */
  #stored = 0;
  /** Whether the backend has one operation for each key: no history and no siblings. */
  #isPlain = true;
  #size: number;
  #pending = new PendingValues();
  /** The keys that were given a value since the last commit. */
  readonly #set = new Set<Key>();
  /** The last values read from the backend, and the number of reads. */
  readonly #read = new Map<Key, readonly Uint8Array[]>();
  #reads = 0;

  constructor(id: DocId, actor: string, backend?: Backend) {
    this.id = id;
    this.#actor = actor;
    this.#use(backend);
    this.#size = this.#stored;
    this.operations = backend?.stats().numOps ?? 0;
  }

  get size(): number {
    return this.#size;
  }

  keys(): string[] {
    const keys = new Set(this.#backend?.keys("/"));
    for (const key of this.#pending.keys()) {
      if (this.get(key).length > 0) keys.add(key);
      else keys.delete(key);
    }
    return [...keys].sort();
  }

  get(key: Key): readonly Uint8Array[] {
    const known = this.#pending.get(key) ?? this.#read.get(key);
    if (known || !this.#backend) return known ?? [];
    if (this.#isMany(++this.#reads) && this.#takeAll()) return this.get(key);
    const values = valuesOf(this.#backend.getAll("/", key));
    if (this.#read.size >= READ_MAX) this.#read.clear();
    this.#read.set(key, values);
    return values;
  }

  set(key: Key, values: readonly Uint8Array[], isNew = false): void {
    if (values.length > 1) return this.#setSeveral(key, values);
    const had = isNew ? this.#pending.get(key) ?? [] : this.get(key);
    this.#size += values.length - Math.min(had.length, 1);
    this.#pending.set(key, values[0]);
    if (values.length === 0 || this.#set.has(key)) return;
    this.#set.add(key);
    this.operations++;
  }

  commit(): void {
    this.#set.clear();
  }

  save(): Uint8Array {
    return this.#write().save();
  }

  free(): void {
    this.#backend?.free();
  }

  #isMany(keys: number): boolean {
    return keys > this.#stored * AT_ONCE_PART;
  }

  #use(backend: Backend | undefined): void {
    this.#backend = backend;
    this.#stored = backend?.length("/") ?? 0;
    this.#isPlain = (backend?.stats().numOps ?? 0) === this.#stored;
    this.#read.clear();
    this.#reads = 0;
  }

  /**
   * Moves all values from the backend into `#pending`. Returns false unless the backend is plain, since a
   * bulk read gives only one value for each key.
   */
  #takeAll(): boolean {
    if (!this.#backend) return true;
    if (!this.#isPlain) return false;
    const entries = Object.entries(this.#backend.materialize("/") as Record<Key, Uint8Array>);
    this.#isPlain = entries.length === this.#stored &&
      entries.every(([, value]) => value instanceof Uint8Array);
    if (!this.#isPlain) return false;
    for (const [key, value] of entries as [Key, Uint8Array][]) {
      if (!this.#pending.get(key)) this.#pending.set(key, value);
    }
    this.#backend.free();
    this.#use(undefined);
    return true;
  }

  /**
   * Sets the first value normally, and each other one as a change of a fresh actor without dependencies.
   * Automerge then keeps them as concurrent siblings.
   */
  #setSeveral(key: Key, [first, ...others]: readonly Uint8Array[]): void {
    this.set(key, [first]);
    this.commit();
    const backend = this.#write();
    for (const value of others) {
      const seen = backend.getHeads();
      const actor = createHash("sha256").update(seen.join()).update(key).update(value).digest("hex");
      const lone = backendOf(actor.slice(0, 32));
      lone.put("/", key, value);
      lone.commit(null, 0);
      backend.applyChanges([lone.getLastLocalChange()!]);
      lone.free();
      this.operations++;
    }
    this.#use(backend);
  }

  /** Flushes the pending values and returns the backend. */
  #write(): Backend {
    if (this.#backend && this.#pending.size === 0) return this.#backend;
    if (this.#isMany(this.#pending.size)) this.#takeAll();
    const backend = this.#backend ?? backendOf(this.#actor);
    const entries = Array.from(this.#pending.keys(), (key) => [key, this.get(key).at(0)] as const);
    if (backend === this.#backend) {
      // Deleting a missing key adds no operation.
      for (const [key, value] of entries) value ? backend.put("/", key, value) : backend.delete("/", key);
    } else if (entries.some(([, value]) => value)) {
      backend.initRootFromHydrate(Object.fromEntries(entries.filter(([, value]) => value)));
    }
    backend.commit(null, 0);
    this.#pending = new PendingValues();
    this.#use(backend);
    this.#size = this.#stored;
    return backend;
  }
}

/** Loads Automerge at the first saved document: a Worker that wakes for a few changes may need none. */
function backendOf(actor: string): Backend {
  library ??= createRequire(import.meta.url)(fileURLToPath(import.meta.resolve("@automerge/automerge")));
  const { getBackend, init } = library!;
  return getBackend(init({ actor }));
}

function valuesOf(values: ReturnType<Backend["getAll"]>): Uint8Array[] {
  return values.map((value) => value[0] === "bytes" ? value[1] : new Uint8Array());
}

function reasonOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message.split("\n")[0] : String(thrown);
}
