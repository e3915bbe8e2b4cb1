import { reasonOf, type RemoteFile } from "lux9";
import { pause } from "../../../lib/async/pause.ts";
import { isWithin } from "../../../os/mod.ts";
import { isId } from "../merge/mod.ts";
import type { Documents } from "./documents.ts";

const RETRY_MS = 10_000;
/** The pause between two rounds of summaries is this multiple of the longest one, so that typing into a large document stays cheap. */
const REST_FACTOR = 20;
const REST_MS = { least: 1000, most: 30_000 };

/** Keeps the catalog in step with the store. So a conflict that arrives from another node is reported before anybody reads it. */
export class Watcher {
  /** Why the store cannot be listed. */
  failure: string | undefined;
  /** Resolves when the catalog has every document and name. */
  scanned: Promise<void> = Promise.resolve();
  readonly #stopped = new AbortController();
  #wake = () => {};
  #isScanQueued = false;
  #tasks: Promise<void>[] = [];

  /** `user` is the server's name in the tree. `onRound` is called whenever the status may have changed. */
  constructor(readonly documents: Documents, readonly user: string, readonly onRound: () => void) {}

  async start(): Promise<void> {
    const events = await this.documents.store.tree.open("/log/events");
    this.documents.changed.subscribe(() => this.#wake());
    this.scan();
    this.#tasks = [this.#follow(events), this.#summarize(), this.#retry()];
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#wake();
    await Promise.all([...this.#tasks, this.scanned]);
  }

  /** Looks at the whole store again. */
  scan(): void {
    if (this.#isScanQueued) return;
    this.#isScanQueued = true;
    const { documents } = this;
    this.scanned = this.scanned.then(async () => {
      this.#isScanQueued = false;
      const naming = documents.names.refresh();
      documents.catalog.markAllStale();
      for (const id of [...documents.loaded.keys()]) documents.noteStoreChange(id);
      try {
        for await (const id of documents.store.ids()) documents.noteStoreChange(id);
        this.failure = undefined;
      } catch (thrown) {
        this.failure = reasonOf(thrown);
      }
      await naming;
      this.#wake();
    });
  }

  /** If the events end, the server would show old versions for ever. The exception ends its process, and the node starts it again. */
  async #follow(events: RemoteFile): Promise<void> {
    const { signal } = this.#stopped;
    const decoder = new TextDecoder();
    try {
      for (let rest = "";;) {
        const bytes = await events.readBytes(0, 32_768, signal);
        if (bytes.length === 0) throw new Error("/log/events has ended");
        const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
        rest = lines.pop()!;
        for (const { path = "/", from, user, event } of lines.map((line) => JSON.parse(line))) {
          if (user === this.user || event === "setattr" && !/\/chunks\/\w+\//.test(path)) continue;
          for (const one of from ? [from, path] : [path]) this.#noteChange(one);
        }
      }
    } catch (thrown) {
      if (!signal.aborted) throw thrown;
    }
  }

  #noteChange(path: string): void {
    const { store, names } = this.documents;
    if (isWithin(`${store.path}/chunks`, path) || path === `${store.path}/names`) return this.scan();
    if (!isWithin(path, store.path)) return;
    const [folder, name, chunk] = path.slice(store.path.length + 1).split("/");
    if (folder === "names") names.refresh(name).then(() => this.#wake());
    if (folder === "chunks" && isId(name) && !chunk?.startsWith(".")) {
      this.documents.noteStoreChange(name, chunk);
    }
  }

  async #summarize(): Promise<void> {
    const { signal } = this.#stopped;
    const { catalog } = this.documents;
    while (!signal.aborted) {
      const woken = new Promise<void>((wake) => this.#wake = wake);
      let longestMs = 0;
      for (let id = catalog.nextStale(""); id && !signal.aborted; id = catalog.nextStale(id)) {
        const beforeMs = this.documents.engine.busyMs;
        await this.documents.summary(id);
        longestMs = Math.max(longestMs, this.documents.engine.busyMs - beforeMs);
      }
      this.onRound();
      await pause(Math.min(Math.max(REST_FACTOR * longestMs, REST_MS.least), REST_MS.most), signal);
      if (!catalog.nextStale("")) await woken;
    }
  }

  /** No event tells when a chunk's contents have arrived, or a disk is back. */
  async #retry(): Promise<void> {
    const { signal } = this.#stopped;
    const { documents } = this;
    for (;;) {
      await pause(Math.min(RETRY_MS, documents.limits.idleSec * 1000), signal);
      if (signal.aborted) return;
      documents.unloadIdle();
      if (this.failure || documents.names.hasFailed) this.scan();
      for (const { id, summary } of documents.catalog.needingUser()) {
        if (summary.problems.length > 0) documents.noteStoreChange(id);
      }
      this.#wake();
    }
  }
}
