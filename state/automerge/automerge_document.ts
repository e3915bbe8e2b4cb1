import { createHash } from "node:crypto";
import { getBackend, init } from "@automerge/automerge";
import { BadDocument, type DocId, type DocumentCore, type Key, type TreeDocument } from "../tree/mod.ts";
import { PendingValues } from "./pending_values.ts";

type Backend = ReturnType<typeof getBackend>;

/** From this part of a document's keys on, reading or setting all at once takes less time than one by one. */
const AT_ONCE_PART = 1 / 4;
/** The keys of one file are read several times in a row. So many are remembered. */
const READ_MAX = 8;

/**
 * Documents as Automerge keeps them. Its backend is used directly: through a proxy a change of a map of 100,000 keys takes 121 ms, and this way 0.1 ms.
 * Times in changes are 0: who wrote when is in the packed values.
 */
export const automerge: DocumentCore = {
  create: (id, actor) => new AutomergeDocument(id, actor),
  load(id, saved, actor) {
    // Automerge's own `load` makes a JavaScript object of every entry, and takes four times as long.
    const backend = backendOf(actor);
    try {
      backend.loadIncremental(saved);
    } catch (thrown) {
      throw new BadDocument(`Document ${id} of ${saved.length} bytes does not load: ${reasonOf(thrown)}`);
    }
    return new AutomergeDocument(id, actor, backend);
  },
};

/** A document as it was kept up to format 3 of volumes: what was saved, and Automerge's own changes since. */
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
 * Automerge takes 25 µs to set a key and 13 µs to find one, but 5 µs a key to make a whole map and 3 µs to give one out. So what is set waits until the
 * document is saved, and where much of it is read or set, that is done for all keys at once.
 */
class AutomergeDocument implements TreeDocument {
  readonly id: DocId;
  operations: number;
  readonly #actor: string;
  /** Undefined while all values are pending. */
  #backend: Backend | undefined;
  /** How many keys the backend has. */
  #stored = 0;
  /** Whether the backend has one operation for each key: no history, and no values next to each other. */
  #isPlain = true;
  #size: number;
  #pending = new PendingValues();
  /** The keys that were given a value since the last commit. */
  readonly #set = new Set<Key>();
  /** What was read last of the backend, and how often it was asked. */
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

  /** Makes all values pending. False where Automerge cannot give them at once: it shows one value of a key only. */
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

  /** One of the values is set as any, and each other as if by a copy that has seen nothing: then they stand next to each other. */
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

  /** Gives the backend, with all that was pending. */
  #write(): Backend {
    if (this.#backend && this.#pending.size === 0) return this.#backend;
    if (this.#isMany(this.#pending.size)) this.#takeAll();
    const backend = this.#backend ?? backendOf(this.#actor);
    const entries = Array.from(this.#pending.keys(), (key) => [key, this.get(key).at(0)] as const);
    if (backend === this.#backend) {
      // For a key that is not there Automerge makes no operation.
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

function backendOf(actor: string): Backend {
  return getBackend(init({ actor }));
}

function valuesOf(values: ReturnType<Backend["getAll"]>): Uint8Array[] {
  return values.map((value) => value[0] === "bytes" ? value[1] : new Uint8Array());
}

function reasonOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message.split("\n")[0] : String(thrown);
}
