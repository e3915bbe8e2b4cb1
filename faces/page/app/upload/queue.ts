/** The one queue of uploads. It goes on while the user looks at other views. */
import { apiUrl, hasStatus, isOffline, post, request } from "../base/api.ts";
import { announce } from "../base/changes.ts";
import { join, parentOf } from "../base/paths.ts";
import { type Target, targetChooser } from "../folder/clashes.ts";
import { messageOf } from "../parts/controls.ts";
import type { Item } from "./dropped_items.ts";
import { network } from "./network.ts";
import { showFailure, showProgress, type Tally } from "./panel.ts";
import { conditionOf, putRoute, Sender, type Upload } from "./sender.ts";

export { chosenItems } from "./chosen_items.ts";
export { droppedItems } from "./dropped_items.ts";

/** A file to send or, without one, a folder to make. */
interface Entry {
  readonly path: string;
  readonly file?: File;
}

/** The entries that the user chose together. An answer such as "Skip" can hold for these. */
interface Batch {
  readonly signal: AbortSignal;
  chooseTarget(path: string, file: File): Promise<Target | undefined>;
}

/** A browser has six connections to a node, and clicks must not wait behind uploads. */
const AT_ONCE = 3;
const LOOKUP_FAILURES_MAX = 10;

const sender = new Sender(network);
let queue: Queue | undefined;

addEventListener("pagehide", ({ persisted }) => persisted || sender.discardAll());

/** Asks before it replaces a file. A folder that exists gets the new files beside its own. */
export function upload(folder: string, items: readonly Item[]): void {
  enqueue(items.map(({ name, file }) => ({ path: join(folder, name), file })));
}

function enqueue(entries: readonly Entry[]): void {
  if (entries.length === 0) return;
  if (!queue?.isOpen) queue = new Queue();
  queue.add(entries);
}

class Queue {
  readonly #cancel = new AbortController();
  readonly #tally: Tally = {
    files: 0,
    done: 0,
    waiting: 0,
    skipped: 0,
    identical: 0,
    failed: 0,
    bytes: 0,
    sentBytes: 0,
    path: "",
    folders: new Set(),
  };
  readonly #endProgress = showProgress(this.#tally, () => this.#cancel.abort());
  readonly #waiting: [Entry, Batch][] = [];
  /** Entries are prepared in turn, so that folders come before their files, and questions come one at a time. */
  #prepared: Promise<unknown> = Promise.resolve();
  #lanes = 0;

  get isOpen(): boolean {
    return this.#lanes > 0 && !this.#cancel.signal.aborted;
  }

  add(entries: readonly Entry[]): void {
    const cancel = new AbortController();
    this.#cancel.signal.addEventListener("abort", () => cancel.abort());
    const batch = { signal: cancel.signal, chooseTarget: targetChooser(entries.length > 1, cancel) };
    for (const entry of entries) {
      this.#waiting.push([entry, batch]);
      this.#tally.files += entry.file ? 1 : 0;
      this.#tally.bytes += entry.file?.size ?? 0;
    }
    while (this.#lanes < AT_ONCE && this.#waiting.length > 0) this.#work();
  }

  async #work(): Promise<void> {
    this.#lanes++;
    while (this.#waiting.length > 0) await this.#transfer(...this.#waiting.shift()!);
    if (--this.#lanes === 0) this.#endProgress();
  }

  async #transfer(entry: Entry, batch: Batch): Promise<void> {
    const { file } = entry;
    const { signal } = batch;
    const tally = this.#tally;
    let sentBytes = 0;
    function onProgress(bytes: number): void {
      tally.sentBytes += bytes - sentBytes;
      tally.path = entry.path;
      sentBytes = bytes;
    }
    try {
      const preparing = this.#prepared.then(() => prepare(entry, batch));
      this.#prepared = Promise.allSettled([preparing]);
      const target = await preparing;
      if (target?.isIdentical) tally.identical++;
      else if (file && target) {
        const outcome = await send({ path: target.path, etag: target.old?.etag, file, signal, onProgress });
        onProgress(file.size);
        tally[outcome]++;
        if (outcome === "done") tally.folders.add(parentOf(target.path));
      } else if (file) tally.skipped++;
      announce([parentOf(entry.path)]);
    } catch (thrown) {
      if (signal.aborted) return;
      if (file) tally.failed++;
      showFailure(entry, messageOf(thrown), enqueue);
    } finally {
      tally.bytes -= (file?.size ?? 0) - sentBytes;
    }
  }
}

/** Makes a folder, or decides where a file goes. It waits through an outage. */
async function prepare({ path, file }: Entry, { signal, chooseTarget }: Batch): Promise<Target | undefined> {
  for (let failures = 0;;) {
    signal.throwIfAborted();
    try {
      if (file) return await chooseTarget(path, file);
      await post("mkdir", { path, parents: true });
      return undefined;
    } catch (thrown) {
      // A TypeError is an answer that broke off.
      const isPassing = thrown instanceof TypeError ||
        [0, 429, 503].some((status) => hasStatus(thrown, status));
      if (!isPassing || failures === LOOKUP_FAILURES_MAX) throw thrown;
      if (!await network.awaitNode(failures, signal)) failures++;
    }
  }
}

async function send(upload: Upload): Promise<"done" | "waiting"> {
  const sendToNode = () => sender.send(upload).then(() => "done" as const);
  if (!isOffline()) return await sendToNode();
  // A folder that is kept offline takes the file now. Other files, and those too large for it, wait for the node.
  const { file: body, signal } = upload;
  return await request(apiUrl(putRoute(upload)), {
    method: "PUT",
    headers: conditionOf(upload),
    body,
    signal,
  })
    .then(() => isOffline() ? "waiting" : "done", sendToNode);
}
