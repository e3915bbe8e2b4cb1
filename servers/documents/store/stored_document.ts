import { NineError, reasonOf } from "lux9";
import { pause } from "../../../lib/async/pause.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import {
  type Backend,
  contentsOf,
  type Engine,
  EngineFailure,
  type Heads,
  isPresent,
  type Outline,
  outlineOf,
  takeChecked,
  withoutQueuedChanges,
} from "../merge/mod.ts";
import type { Limits } from "../settings.ts";
import { CHUNK_BYTES_MAX, ERASED, type Store } from "./store.ts";

/** The parts that all documents of a server share. */
export interface Shared {
  readonly store: Store;
  readonly engine: Engine;
  readonly limits: Limits;
  /** By name, the reasons of chunks that took too long. They are not tried again until the server restarts. */
  readonly costlyChunks: Map<string, string>;
}

interface Chunk extends Outline {
  readonly size: number;
}

/** The document was dropped from memory in the middle of some work, which can be started again. */
export class Unloaded extends NineError {
  constructor() {
    super("EAGAIN", "The server had to load this document again: try once more");
  }
}

const COMPACTED_AT_CHUNKS = 64;
const COMPACTED_AT_BYTES = 1 << 20;
const READ_BYTES_MAX = 8 * CHUNK_BYTES_MAX;
/** The longest run of steps before other documents get a turn. */
const SLICE_MS = 20;

/** A document in memory, and its chunks in the store. The caller runs one asynchronous method at a time. */
export class StoredDocument {
  /** The names in its folder, as last seen. */
  listing: string[] = [];
  /** Reads the document after each chunk, to find one that Automerge accepts but cannot show. */
  isCareful = false;
  #doc: Backend | undefined;
  readonly #applied = new Map<string, Chunk>();
  /** By name, why a chunk is left out. The unreadable ones are tried again at each refresh. */
  readonly #malformed = new Map<string, string>();
  readonly #unreadable = new Map<string, string>();
  #waiting = 0;
  /** A chunk was lost after it had been applied. */
  #mayHaveGap = false;
  #sliceEndMs = 0;

  /** `onUnload` learns whether the objects that belong to the document can still be freed. */
  constructor(readonly id: string, readonly shared: Shared, readonly onUnload: (canFree: boolean) => void) {}

  get isLoaded(): boolean {
    return this.#doc !== undefined;
  }

  /** This and `isPresent` are quick, and spare the thread that a time limit costs. */
  get heads(): Heads {
    return this.#loaded.getHeads();
  }

  get isPresent(): boolean {
    return isPresent(this.#loaded);
  }

  get #loaded(): Backend {
    if (this.#doc) return this.#doc;
    throw new Unloaded();
  }

  get isErased(): boolean {
    return this.listing.includes(ERASED);
  }

  /** The stored bytes. */
  get size(): number {
    return this.#applied.values().reduce((sum, { size }) => sum + size, 0);
  }

  get problems(): string[] {
    const folder = this.shared.store.folderOf(this.id);
    const all = [...this.#malformed, ...this.#unreadable].slice(0, 10)
      .map(([name, reason]) => `The chunk ${folder}/${name} is set aside. ${reason}`);
    if (this.#waiting === 0) return all;
    return [
      ...all,
      `The newest edits are not shown, since ${this.#waiting} of its chunks build on a missing one. If that was deleted or overwritten, ` +
      `lux9 history ${folder} finds it`,
    ];
  }

  /** Runs one step with Automerge. After a failure, the document is loaded anew. */
  run<T>(step: (doc: Backend) => T, isQuick = false): T {
    const doc = this.#loaded;
    try {
      return this.shared.engine.run(() => step(doc), isQuick);
    } catch (thrown) {
      if (thrown instanceof EngineFailure) this.unload(false);
      throw thrown;
    }
  }

  async runInSteps<T>(start: (doc: Backend) => Generator<void, T>): Promise<T> {
    for (const steps = this.run(start, true);; await this.#letOthersRun()) {
      const { done, value } = this.run(() => steps.next());
      if (done) return value;
    }
  }

  unload(canFree = true): void {
    if (canFree) this.#doc?.free();
    this.#doc = undefined;
    this.#applied.clear();
    this.onUnload(canFree);
  }

  /** Somebody has changed or removed this file. */
  forgetChunk(name: string): void {
    this.#malformed.delete(name);
    if (this.#applied.delete(name)) this.#mayHaveGap = true;
  }

  /** Loads the document, or takes in the chunks that are new. */
  async refresh(): Promise<void> {
    for (let isDone = false; !isDone; await this.#letOthersRun()) {
      const hadChunks = this.listing.length > 0;
      this.listing = await this.shared.store.chunksOf(this.id);
      // An emptied folder is a deletion, and no damage to be repaired.
      if (this.isErased || hadChunks && this.listing.length === 0) this.unload();
      const listed = new Set(this.isErased ? [] : this.listing);
      for (const name of [...this.#applied.keys(), ...this.#malformed.keys()]) {
        if (!listed.has(name)) this.forgetChunk(name);
      }
      const chunks = await this.#readNew(listed);
      isDone = chunks !== undefined && await this.#apply(chunks);
    }
  }

  /** Stores the changes that no chunk has, durably. That also repairs the store if a chunk was lost while the document was loaded. */
  async flush(): Promise<void> {
    const bytes = this.run((doc) => {
      const chunks = [...this.#applied.values()];
      const isStored = (hash: string) => chunks.some(({ hashes }) => hashes.includes(hash));
      if (this.#mayHaveGap || this.#waiting > 0) {
        const stored = new Set(chunks.flatMap(({ hashes }) => hashes));
        const rest = doc.getChangesMeta(chunks.flatMap(({ isWhole, hashes }) => isWhole ? hashes : []));
        return rest.every(({ hash }) => stored.has(hash)) ? undefined : snapshotOf(doc);
      }
      if (doc.getHeads().every(isStored)) return undefined;
      return chunks.length === 0 ? snapshotOf(doc) : doc.saveSince(chunks.flatMap(({ hashes }) => hashes));
    });
    if (bytes) await this.#add(bytes);
    this.#mayHaveGap = false;
    if (bytes && this.#waiting > 0) await this.refresh();
  }

  /** Replaces many chunks with one. It removes only chunks that it has applied, so several nodes may compact at once. */
  async compactIfDue(): Promise<void> {
    const old = [...this.#applied.keys()];
    const largest = this.#applied.values().reduce((most, { size }) => Math.max(most, size), 0);
    if (old.length < COMPACTED_AT_CHUNKS && this.size - largest < COMPACTED_AT_BYTES) return;
    await this.#add(this.run(snapshotOf));
    for (const name of old) this.#applied.delete(name);
    this.listing = this.listing.filter((name) => !old.includes(name));
    await this.shared.store.removeChunks(this.id, old);
  }

  async #add(bytes: Uint8Array): Promise<void> {
    if (bytes.length > CHUNK_BYTES_MAX) {
      throw new NineError(
        "EFBIG",
        `The document has ${bytes.length} bytes with its history; the limit is ${CHUNK_BYTES_MAX}`,
      );
    }
    const chunk = { ...outlineOf(bytes), size: bytes.length };
    const name = await this.shared.store.addChunk(this.id, bytes);
    this.listing = [...this.listing, name].sort();
    if (this.#doc) this.#applied.set(name, chunk);
  }

  /** Undefined if the listing is outdated, as when another node's compaction arrives, or the document was unloaded meanwhile. */
  async #readNew(names: ReadonlySet<string>): Promise<Map<string, [Chunk, Uint8Array]> | undefined> {
    const { store, limits, costlyChunks } = this.shared;
    const wasLoaded = this.isLoaded;
    const chunks = new Map<string, [Chunk, Uint8Array]>();
    let roomBytes = READ_BYTES_MAX;
    this.#unreadable.clear();
    for (const name of names) {
      if (this.#applied.has(name) || this.#malformed.has(name)) continue;
      try {
        if (costlyChunks.has(name)) throw new Error(costlyChunks.get(name));
        if (roomBytes < 0) throw new Error(`The document's chunks have more than ${READ_BYTES_MAX} bytes`);
        const bytes = await store.readChunk(this.id, name);
        if (!bytes && !(await store.chunksOf(this.id)).includes(name)) return undefined;
        if (!bytes) throw new Error("It cannot be opened");
        const outline = outlineOf(bytes);
        // Nodes that were apart may each have reached the limit.
        if (outline.operations > 4 * limits.operations) {
          throw new Error(
            `It has ${outline.operations} operations, and the option operations is ${limits.operations}`,
          );
        }
        roomBytes -= bytes.length;
        chunks.set(name, [{ ...outline, size: bytes.length }, bytes]);
      } catch (thrown) {
        this.#unreadable.set(name, reasonOf(thrown));
        this.#mayHaveGap ||= wasLoaded;
      }
    }
    return wasLoaded === this.isLoaded ? chunks : undefined;
  }

  /**
   * Applies each chunk after those that it needs. Automerge would queue an early one unchecked, and then fail at the good chunk
   * that releases it. False if the document must be loaded again.
   */
  async #apply(chunks: Map<string, [Chunk, Uint8Array]>): Promise<boolean> {
    const isFresh = !this.#doc;
    this.#doc ??= this.shared.engine.library.create();
    const hasAll = (hashes: string[]) =>
      this.run((doc) => hashes.every((hash) => doc.getChangeMetaByHash(hash)), true);
    // Snapshots load fastest into an empty document. Of two chunks that exclude each other, the one that others build on wins.
    const needed = new Set(chunks.values().flatMap(([{ needs }]) => needs));
    const rank = ({ isWhole, operations, hashes }: Chunk) =>
      isWhole ? 2 + operations : +hashes.some((hash) => needed.has(hash));
    const waiting = [...chunks].sort(([, [a]], [, [b]]) => rank(b) - rank(a));
    for (
      let at;
      (at = waiting.findIndex(([, [{ needs }]]) => hasAll(needs))) >= 0;
      await this.#letOthersRun()
    ) {
      const [[name, [chunk, bytes]]] = waiting.splice(at, 1);
      try {
        // A snapshot only claims its heads. If they are known, it is still loaded once, since it may be the only copy.
        if (hasAll(chunk.hashes)) {
          this.run(() => chunk.isWhole && this.shared.engine.library.load(bytes).free());
        } else this.run((doc) => take(doc, chunk, bytes, this.isCareful));
        this.#applied.set(name, chunk);
      } catch (thrown) {
        if (!(thrown instanceof EngineFailure) || thrown.kind === "busy") throw thrown;
        // In a document that was loaded before, the fault may lie with a client's queued change.
        if (isFresh) this.#malformed.set(name, thrown.message);
        if (isFresh && thrown.kind === "costly") {
          evictOldest(this.shared.costlyChunks.set(name, thrown.message), 1000);
        }
        return false;
      }
    }
    this.#mayHaveGap ||= this.#waiting > 0;
    this.#waiting = waiting.length;
    return true;
  }

  async #letOthersRun(): Promise<void> {
    if (performance.now() < this.#sliceEndMs) return;
    await pause(1);
    this.#sliceEndMs = performance.now() + SLICE_MS;
  }
}

function take(doc: Backend, { hashes, isWhole }: Chunk, bytes: Uint8Array, isCareful: boolean): void {
  // Automerge itself checks a snapshot that it loads into an empty document.
  if (isWhole && doc.getHeads().length === 0) doc.loadIncremental(bytes);
  else takeChecked(doc, () => doc.loadIncremental(bytes));
  if (!hashes.every((hash) => doc.getChangeMetaByHash(hash))) {
    throw new Error("some of its changes do not load");
  }
  if (!isCareful) return;
  contentsOf(doc);
  doc.saveAndVerify();
}

/** It is loaded once for a check, since it is going to replace the chunks. */
function snapshotOf(doc: Backend): Uint8Array {
  return withoutQueuedChanges(doc.saveAndVerify());
}
