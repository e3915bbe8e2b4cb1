import { Buffer } from "node:buffer";
import { NineError, reasonOf } from "lux9";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { Subscribers } from "../../../os/mod.ts";
import { format } from "../json/mod.ts";
import { editableText, Engine, EngineFailure, type Heads, sha256 } from "../merge/mod.ts";
import type { Limits } from "../settings.ts";
import type { Catalog, Summary } from "./catalog.ts";
import { LiveDocument, type View } from "./live_document.ts";
import { Names } from "./names.ts";
import type { Store } from "./store.ts";
import type { Shared } from "./stored_document.ts";

/** A step that was too costly holds back only work of its own kind, so that a bad client does not stop readers. */
type Work = "read" | "history" | "save" | "send" | "receive";

const LOADED_MAX = 64;
const LOADED_BYTES_MAX = 32 << 20;
/** After a step that was too costly, the same work waits for this many times the limit of a step. */
const PAUSE_STEPS = 40;
/** Of documents with refused edits, and of the heads that are kept for each. */
const UNSYNCED_MAX = 100;
const ABSENT: Summary = {
  listing: "",
  isPresent: false,
  digest: "",
  timeMs: 0,
  size: 0,
  editSize: 0,
  conflicts: 0,
  problems: [],
};

/** The documents of a store, by id. Only those in use are in memory. */
export class Documents {
  readonly names: Names;
  readonly engine: Engine;
  /** A document may have a new version. */
  readonly changed = new Subscribers<[id: string]>();
  readonly summarized = new Subscribers<[id: string, before: Summary, after: Summary]>();
  /** The least recently used comes first. */
  readonly loaded = new Map<string, LiveDocument>();
  readonly #shared: Shared;
  readonly #pauses = new Map<string, { readonly untilMs: number; readonly reason: string }>();
  readonly #measures = new WeakMap<View, Pick<Summary, "digest" | "size" | "editSize">>();
  #changeCount = 0;

  constructor(readonly store: Store, readonly catalog: Catalog, readonly limits: Limits) {
    this.names = new Names(store, catalog);
    this.engine = new Engine(limits.stepSec, () => this.loaded.forEach(({ stored }) => stored.unload(false)));
    this.#shared = { store, limits, engine: this.engine, costlyChunks: new Map() };
  }

  /** `act` must start its work on the document at once. */
  async use<T>(id: string, work: Work, act: (document: LiveDocument) => Promise<T>): Promise<T> {
    const pause = this.#pauses.get(`${id} ${work}`);
    const leftSec = Math.ceil(((pause?.untilMs ?? 0) - performance.now()) / 1000);
    if (leftSec > 0) throw new NineError("EIO", `${pause!.reason}. It can be tried again in ${leftSec} s`);
    const document = this.loaded.get(id) ?? this.#open(id);
    this.loaded.delete(id);
    this.loaded.set(id, document);
    try {
      return await act(document);
    } catch (thrown) {
      if (thrown instanceof EngineFailure && thrown.kind === "costly") {
        const untilMs = performance.now() + PAUSE_STEPS * this.limits.stepSec * 1000;
        evictOldest(this.#pauses.set(`${id} ${work}`, { untilMs, reason: thrown.message }), 1000);
      }
      throw thrown;
    }
  }

  async view(id: string): Promise<View> {
    const { view, problems } = await this.use(
      id,
      "read",
      async (one) => ({ view: await one.view(), problems: one.problems }),
    );
    if (view.heads.length === 0 && problems.length > 0) throw new NineError("EIO", problems[0]);
    return view;
  }

  async isPresent(id: string): Promise<boolean> {
    if (!this.loaded.get(id)?.stored.isLoaded) return (await this.summary(id)).isPresent;
    return await this.use(id, "send", (one) => one.isPresent()).catch(() => true);
  }

  /** Loads the document only if its chunks have changed. A failure becomes one of the summary's problems. */
  async summary(id: string): Promise<Summary> {
    const { summary: known, isStale } = this.catalog.get(id);
    if (known && !isStale) return known;
    try {
      if (known?.problems.length === 0 && !this.loaded.has(id)) {
        const changes = this.#changeCount;
        if (listingHash(await this.store.chunksOf(id)) === known.listing && !this.loaded.has(id)) {
          this.catalog.put(id, known, changes !== this.#changeCount);
          return known;
        }
      }
      await this.settleUnsynced(id);
      return await this.use(id, "read", async (document) => this.#summarize(document, await document.view()));
    } catch (thrown) {
      return this.#record(id, { ...known ?? ABSENT, isPresent: true, problems: [reasonOf(thrown)] }, false);
    }
  }

  /** Records that an application's version was refused. Only the user, or the arrival of that version, ends the notice. */
  noteUnsynced(id: string, heads: Heads, reason: string): void {
    const known = this.catalog.unsynced(id);
    if (heads.length === 0 && !this.catalog.get(id).summary) return;
    if (!known && this.catalog.allUnsynced().length >= UNSYNCED_MAX) return;
    const all = [...new Set([...known?.heads ?? [], ...heads])].slice(0, UNSYNCED_MAX);
    this.catalog.setUnsynced(id, { heads: all, reason });
  }

  /** Ends the notice of refused edits if they have arrived since, from the application or through another node. */
  async settleUnsynced(id: string): Promise<void> {
    const heads = this.catalog.unsynced(id)?.heads;
    if (!heads || !await this.hasChanges(id, heads).catch(() => false)) return;
    if (`${this.catalog.unsynced(id)?.heads}` === `${heads}`) this.catalog.setUnsynced(id, undefined);
  }

  hasChanges(id: string, hashes: readonly string[]): Promise<boolean> {
    return this.use(
      id,
      "send",
      (one) => one.read((doc) => hashes.every((hash) => doc.getChangeMetaByHash(hash)), true),
    );
  }

  /** Another node or a user has changed a document's folder, or the file `name` in it. */
  noteStoreChange(id: string, name?: string): void {
    const { summary } = this.catalog.get(id);
    // A file that was overwritten leaves the listing as it was.
    if (name && summary?.listing) this.catalog.put(id, { ...summary, listing: "" }, true);
    this.loaded.get(id)?.noteStoreChange(name);
    this.#changeCount++;
    this.#onChange(id);
  }

  /** Deletes a document with its history. The marker that stays keeps other nodes and clients from storing it again. */
  async erase(id: string): Promise<void> {
    await this.store.markErased(id);
    this.catalog.setUnsynced(id, undefined);
    this.noteStoreChange(id);
    this.#pauses.delete(`${id} read`);
    await this.summary(id);
    if ((await this.store.chunksOf(id)).length > 1) {
      throw new NineError(
        "EIO",
        `Some chunks are left in ${this.store.folderOf(id)}: the server's log says why`,
      );
    }
  }

  unloadIdle(): void {
    const hadAny = this.loaded.size > 0;
    this.#unloadIf(({ usedAtMs }) => performance.now() - usedAtMs >= this.limits.idleSec * 1000);
    if (!hadAny || this.loaded.size > 0) return;
    this.engine.reset();
    (globalThis as { gc?(options: object): void }).gc?.({ type: "major", flavor: "last-resort" });
  }

  async close(): Promise<void> {
    await Promise.all([this.names.settled, ...this.loaded.values().map((document) => document.close())]);
  }

  #open(id: string): LiveDocument {
    const bytes = () => this.loaded.values().reduce((sum, { stored }) => sum + stored.size, 0);
    this.#unloadIf(() => this.loaded.size >= LOADED_MAX);
    if (bytes() > LOADED_BYTES_MAX) this.#unloadIf(() => bytes() > LOADED_BYTES_MAX);
    return new LiveDocument(id, this.#shared, () => this.#onChange(id));
  }

  #unloadIf(isDue: (document: LiveDocument) => boolean): void {
    for (const document of this.loaded.values()) {
      if (!document.canUnload || !isDue(document)) continue;
      document.stored.unload();
      this.loaded.delete(document.id);
    }
  }

  #onChange(id: string): void {
    this.catalog.markStale(id);
    this.changed.emit(id);
  }

  #summarize(document: LiveDocument, view: View): Summary {
    const { id, stored, problems } = document;
    if (view.heads.length === 0 && problems.length === 0) return this.#record(id, ABSENT, document.isStale);
    const measures = this.#measures.getOrInsertComputed(view, () => {
      const text = format(view.contents);
      const editSize = Buffer.byteLength(editableText(id, view.heads, view.contents, view.conflicts));
      return { digest: hashOf(text), size: Buffer.byteLength(text), editSize };
    });
    const before = this.catalog.get(id).summary ?? ABSENT;
    return this.#record(id, {
      ...measures,
      listing: listingHash(stored.listing),
      isPresent: view.isPresent || view.heads.length === 0,
      timeMs: before.digest === measures.digest ? before.timeMs : Date.now(),
      conflicts: view.conflicts.length,
      problems,
    }, document.isStale || !document.isAt(view));
  }

  #record(id: string, summary: Summary, isStale: boolean): Summary {
    const before = this.catalog.get(id).summary ?? ABSENT;
    if (summary === ABSENT && !isStale) this.catalog.remove(id);
    else this.catalog.put(id, summary, isStale);
    this.summarized.emit(id, before, summary);
    return summary;
  }
}

/** It differs from the hash that version 0.4.0 stored, so that those summaries, which count other conflicts, are made again. */
function listingHash(names: readonly string[]): string {
  return hashOf(`2 ${names}`);
}

function hashOf(text: string): string {
  return sha256(text).toHex().slice(0, 16);
}
