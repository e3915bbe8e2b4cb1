import { NineError, reasonOf } from "lux9";
import { Serial } from "../../../lib/async/serial.ts";
import type { JsonObject } from "../json/mod.ts";
import {
  type Backend,
  type Change,
  type Conflict,
  ConflictFinder,
  contentsOf,
  EngineFailure,
  type Heads,
  type SyncState,
  takeChecked,
  TextMender,
  withHeads,
} from "../merge/mod.ts";
import { CHUNK_BYTES_MAX, ERASED } from "./store.ts";
import { type Shared, StoredDocument, Unloaded } from "./stored_document.ts";

/** One version of a document, as its files show it. */
export interface View {
  readonly heads: Heads;
  readonly isPresent: boolean;
  readonly contents: JsonObject;
  readonly conflicts: readonly Conflict[];
  /** The newest saves that have removed typed values. */
  readonly droppingSaves: readonly Change[];
}

/** An application's connection. */
export interface Client {
  /** Changes that it has sent were dropped. It sends them again only on a new connection. */
  reconnect(): void;
}

/** A sync message, with the sender's version and the size of the changes in it. */
interface Received {
  readonly message: Uint8Array;
  readonly heads: Heads;
  readonly changeBytes: number;
}

/** Keystrokes are relayed at once, but stored together. A chunk for each would cost three times the processor time. */
const FLUSH_MS = 1000;
const ATTEMPTS_MAX = 3;

/** A document that is in use: it takes saves and sync messages one at a time, and stores them. */
export class LiveDocument {
  readonly stored: StoredDocument;
  /** The store may have chunks that this has not seen. */
  isStale = true;
  usedAtMs = performance.now();
  readonly #turns = new Serial();
  #users = 0;
  #finder = new ConflictFinder();
  #mender: TextMender | undefined = new TextMender();
  #view: View | undefined;
  #announced: string | undefined;
  #announcedProblems = "";
  readonly #changedFiles = new Set<string>();
  readonly #states = new Map<Client, SyncState>();
  /** The messages whose changes are not stored yet. They are replayed if the document has to be loaded again. */
  #unsaved: Uint8Array[] = [];
  /** While there are such messages: the newest version that is stored. */
  #storedHeads: Heads = [];
  readonly #writerHeads = new WeakMap<Client, string>();
  /** The version that each client was last told is stored. */
  readonly #toldHeads = new WeakMap<Client, string>();
  #hasQueuedChanges = false;
  #flushedAtMs = -Infinity;
  #flushTimer: ReturnType<typeof setTimeout> | undefined;
  #flushFailure: unknown;
  #canCompact = true;

  /** `onChange` is called when the version or the problems have changed. */
  constructor(readonly id: string, readonly shared: Shared, readonly onChange: () => void) {
    this.stored = new StoredDocument(id, shared, (canFree) => {
      for (const [client, state] of this.#states) {
        if (canFree) state.free();
        if (this.#hasQueuedChanges) client.reconnect();
      }
      this.#states.clear();
      this.#hasQueuedChanges = false;
      this.#finder = new ConflictFinder();
      this.#mender &&= new TextMender();
      this.#view = undefined;
    });
  }

  get canUnload(): boolean {
    return this.#users === 0 && this.#unsaved.length === 0;
  }

  get problems(): string[] {
    const failure = this.#flushFailure
      ? [`Its newest changes are not stored yet. ${reasonOf(this.#flushFailure)}`]
      : [];
    return [...this.stored.problems, ...failure];
  }

  /** Whether no change has come since this view was taken. */
  isAt({ heads }: View): boolean {
    return `${heads}` === this.#announced;
  }

  /** Without a name, any file of its folder may have changed. */
  noteStoreChange(name?: string): void {
    this.isStale = true;
    if (name) this.#changedFiles.add(name);
  }

  read<T>(step: (doc: Backend) => T, isQuick = false): Promise<T> {
    return this.#inTurn(() => this.stored.run(step, isQuick));
  }

  /** A document that cannot be read counts as present, so that no new one takes its name. */
  isPresent(): Promise<boolean> {
    return this.#inTurn(() =>
      this.stored.heads.length > 0 ? this.stored.isPresent : this.problems.length > 0
    );
  }

  async view(): Promise<View> {
    const { stored } = this;
    try {
      return await this.#inTurn(async () => {
        const heads = stored.heads;
        if (this.#view && `${this.#view.heads}` === `${heads}`) return this.#view;
        const conflicts = await stored.runInSteps((doc) =>
          this.#finder.find(doc, this.shared.engine.library)
        );
        return this.#view = stored.run((doc) => ({
          heads,
          conflicts,
          droppingSaves: this.#finder.droppingSaves,
          isPresent: stored.isPresent,
          contents: contentsOf(doc),
        }));
      });
    } catch (thrown) {
      if (!(thrown instanceof EngineFailure && thrown.kind === "malformed") || stored.isCareful) throw thrown;
      stored.isCareful = true;
      return this.view();
    }
  }

  /** Makes a change, and stores it durably. If that fails, the document stays as it was. `step` gets the contents if they are at hand. */
  change(step: (doc: Backend, contents?: JsonObject) => void): Promise<void> {
    return this.#inTurn(async () => {
      const wasPresent = this.stored.isPresent || this.stored.heads.length === 0;
      this.#withinLimits((doc) =>
        step(doc, `${this.#view?.heads}` === `${doc.getHeads()}` ? this.#view!.contents : undefined)
      );
      await this.#flushOrUndo();
      // The texts of a removed document are mended at the first refresh after it is back.
      this.isStale ||= !wasPresent;
    });
  }

  /** Takes a sync message. With `isReadOnly`, Automerge ignores its changes. */
  receive(client: Client, { message, heads, changeBytes }: Received, isReadOnly: boolean): Promise<void> {
    return this.#inTurn(() => {
      const take = (doc: Backend) => doc.receiveSyncMessage(this.#stateOf(client, isReadOnly), message);
      if (isReadOnly || changeBytes === 0) return this.stored.run(take, message.length < 256);
      if (this.#flushFailure) throw this.#flushFailure;
      if (this.#unsaved.length === 0) this.#storedHeads = this.stored.heads;
      this.#withinLimits((doc) => {
        takeChecked(doc, () => take(doc));
        this.#hasQueuedChanges = doc.getMissingDeps().length > 0;
      }, changeBytes);
      // An application can carry saves from another node.
      this.#mendTexts();
      // A read-only replica must not show a change that can never reach the others.
      if (!this.shared.store.isKnownWritable) return this.#flushOrUndo();
      this.#unsaved.push(message);
      this.#writerHeads.set(client, `${heads}`);
      this.#flushIn(this.#flushedAtMs + FLUSH_MS - performance.now());
    });
  }

  /**
   * Null if the client lacks nothing. Applications take the heads of a message for the version that the server has stored. So a
   * message may carry changes that are not stored yet, but names them only afterwards.
   */
  messageFor(client: Client, isReadOnly: boolean): Promise<Uint8Array | null> {
    return this.#inTurn(() => {
      const { heads } = this.stored;
      const stored = this.#unsaved.length > 0 ? this.#storedHeads : heads;
      const isTold = (this.#toldHeads.get(client) ?? "") === `${stored}`;
      const isWaiting = isTold && this.#writerHeads.get(client) === `${heads}`;
      // A message without heads would tell the client that the server has lost the document.
      if (stored !== heads && (isWaiting || stored.length === 0)) return null;
      const message = this.stored.run((doc) => {
        const state = this.#stateOf(client, isReadOnly);
        // Automerge takes its heads for sent as soon as a client names the same ones.
        if (!isTold) state.lastSentHeads = [];
        return doc.generateSyncMessage(state);
      });
      this.#toldHeads.set(client, `${stored}`);
      return message && stored !== heads ? withHeads(message, stored) : message;
    });
  }

  forget(client: Client): void {
    this.#states.get(client)?.free();
    this.#states.delete(client);
  }

  /** Stores the clients' changes now. A failure is listed in `problems`, and the attempt is repeated. */
  async flush(): Promise<void> {
    clearTimeout(this.#flushTimer);
    this.#flushTimer = undefined;
    if (this.#unsaved.length === 0) return;
    try {
      await this.#inTurn(() => this.#flush());
    } catch (thrown) {
      if (thrown instanceof EngineFailure && thrown.kind !== "busy") this.#dropUnsaved();
      else {
        this.#flushFailure = thrown;
        this.#flushIn(5 * FLUSH_MS);
      }
    }
    this.onChange();
  }

  async close(): Promise<void> {
    await this.#turns.idle;
    await this.flush();
    await this.#turns.idle;
    clearTimeout(this.#flushTimer);
  }

  #flushIn(ms: number): void {
    this.#flushTimer ??= setTimeout(() => this.flush(), Math.max(ms, 0));
  }

  async #flush(): Promise<void> {
    await this.stored.flush();
    this.#dropUnsaved();
    this.#flushedAtMs = performance.now();
    if (!this.#canCompact) return;
    this.#inTurn(() => this.stored.compactIfDue()).catch((thrown) => {
      this.#canCompact = !(thrown instanceof EngineFailure);
      console.error(`The chunks of ${this.id} were not compacted. ${reasonOf(thrown)}`);
    });
  }

  async #flushOrUndo(): Promise<void> {
    try {
      await this.#flush();
    } catch (thrown) {
      this.stored.unload();
      throw thrown;
    }
  }

  #dropUnsaved(): void {
    this.#unsaved = [];
    this.#flushFailure = undefined;
  }

  #stateOf(client: Client, isReadOnly: boolean): SyncState {
    const state = this.#states.getOrInsertComputed(client, () => this.shared.engine.library.initSyncState());
    if (state.readOnly !== isReadOnly) state.readOnly = isReadOnly;
    return state;
  }

  /** A change without operations, such as a removal, is taken even by a full document. */
  #withinLimits(step: (doc: Backend) => void, addedBytes = 0): void {
    const { stored, shared: { limits } } = this;
    if (stored.isErased) throw new NineError("EPERM", "This document was erased");
    const tooLarge = (count: number, unit: string, most: number) =>
      new NineError(
        "EFBIG",
        `With its history, the document would have ${count} ${unit}; the limit is ${most}. ` +
          `${
            unit === "bytes" ? "Copy" : `Raise the option ${unit}, or copy`
          } its file in edit to a new document`,
      );
    const bytes = this.#unsaved.reduce((sum, { length }) => sum + length, stored.size + addedBytes);
    if (addedBytes > 0 && bytes > CHUNK_BYTES_MAX) throw tooLarge(bytes, "bytes", CHUNK_BYTES_MAX);
    const refusal = stored.run((doc) => {
      const before = doc.stats();
      step(doc);
      const { numOps, numChanges } = doc.stats();
      if (numOps === before.numOps && addedBytes === 0) return undefined;
      if (numOps > limits.operations) return tooLarge(numOps, "operations", limits.operations);
      return numChanges > limits.changes ? tooLarge(numChanges, "changes", limits.changes) : undefined;
    });
    if (!refusal) return;
    stored.unload();
    throw refusal;
  }

  #inTurn<T>(work: () => T | Promise<T>): Promise<T> {
    this.#users++;
    return this.#turns.run(async () => {
      for (let attempt = 1;; attempt++) {
        try {
          if (this.isStale || !this.stored.isLoaded) await this.#refresh();
          const result = await work();
          if (this.stored.isLoaded) this.#announce();
          return result;
        } catch (thrown) {
          if (!(thrown instanceof Unloaded) || attempt === ATTEMPTS_MAX) throw thrown;
        }
      }
    }).finally(() => {
      this.#users--;
      this.usedAtMs = performance.now();
    });
  }

  async #refresh(): Promise<void> {
    const { stored, shared: { engine, store } } = this;
    const finder = stored.isLoaded && this.#finder;
    this.isStale = false;
    for (const name of this.#changedFiles) stored.forgetChunk(name);
    this.#changedFiles.clear();
    try {
      await stored.refresh();
    } catch (thrown) {
      this.isStale = true;
      throw thrown;
    }
    if (stored.isErased) this.#dropUnsaved();
    const isLoadedAnew = finder !== this.#finder;
    for (const message of isLoadedAnew ? this.#unsaved : []) {
      stored.run((doc) => doc.receiveSyncMessage(engine.library.initSyncState(), message));
    }
    this.#mendTexts();
    // A first load is no change.
    this.#announced ??= `${stored.heads}`;
    // A store that cannot be written, as on a full disk, can still be read.
    try {
      if (stored.isErased) {
        await store.removeChunks(
          this.id,
          stored.listing.filter((name) => name !== ERASED),
        );
      } else if (this.#unsaved.length === 0) await stored.flush();
    } catch (thrown) {
      console.error(`The chunks of ${this.id} were not put in order. ${reasonOf(thrown)}`);
    }
  }

  /** The repairs are stored with the next flush. A replica that cannot store them still shows them. */
  #mendTexts(): void {
    const { stored, shared: { engine } } = this;
    const mender = this.#mender;
    try {
      if (mender && stored.run((doc) => mender.isDue(doc), true)) {
        stored.run((doc) => mender.mend(doc, engine.library));
      }
    } catch (thrown) {
      if (!(thrown instanceof EngineFailure) || thrown.kind === "busy") throw thrown;
      // The conflicts list each writer's whole text, so the document stays usable without the repair.
      console.error(`The mixed texts of ${this.id} were not repaired. ${reasonOf(thrown)}`);
      this.#mender = undefined;
      throw new Unloaded();
    }
  }

  #announce(): void {
    const heads = `${this.stored.heads}`;
    const problems = `${this.problems}`;
    if (heads === this.#announced && problems === this.#announcedProblems) return;
    this.#announcedProblems = problems;
    this.#announced = heads;
    this.onChange();
  }
}
