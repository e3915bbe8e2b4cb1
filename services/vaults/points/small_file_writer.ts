import type { Timestamp } from "../../../9p/mod.ts";
import { S } from "../../../9p/qid.ts";
import { CallChannel } from "../../../lib/supervisor/mod.ts";
import { NineError, type StartedWorker, startWorker } from "../../../os/mod.ts";
import type { Entry } from "../archive/entry.ts";
import { readWhole } from "./file_contents.ts";
import type { RestorePoints } from "./restore_points.ts";

const BATCH_BYTES = 4 * 1024 * 1024;
const BATCH_FILES = 256;

export interface SmallFile {
  readonly target: string;
  readonly size: number;
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
  readonly mtime: Timestamp;
}

export interface Calls {
  /** `contents` has the files back to back, and is handed back. `count` files were written before the first failure. */
  write(
    files: SmallFile[],
    contents: Uint8Array<ArrayBuffer>,
  ): { count: number; contents: Uint8Array<ArrayBuffer> };
}

interface Queued {
  readonly path: string;
  readonly entry: Entry;
  readonly file: SmallFile;
}

export interface SmallFileHost {
  /** The folder of this machine that gets the files. */
  readonly folder: string;
  onWritten(entry: Entry): void;
  /** Restores the file in the general way, which works around a failure or explains it. */
  retry(path: string, entry: Entry): Promise<void>;
}

/** A fast path for restoring many ordinary files: a Worker creates one batch of them while this isolate reads the next. */
export class SmallFileWriter implements Disposable {
  #worker: StartedWorker | undefined;
  readonly #channel = new CallChannel({
    post: (message, transfer) => (this.#worker ??= this.#start()).postMessage(message, transfer),
    argumentTransfers: ({ args }) => [(args[1] as Uint8Array<ArrayBuffer>).buffer],
  });
  #queued: Queued[] = [];
  #contents = new Uint8Array(BATCH_BYTES);
  #spare = new Uint8Array(BATCH_BYTES);
  #bytes = 0;
  #sent: { readonly batch: Queued[]; readonly result: Promise<ReturnType<Calls["write"]>> } | undefined;
  /** The cause, such as a disk without owners, would make most later files fail too. */
  #hasFailed = false;

  constructor(readonly points: RestorePoints, readonly host: SmallFileHost) {}

  /** Queues a file whose folder exists. False if the file needs the general way. */
  async add(path: string, entry: Entry): Promise<boolean> {
    const { mode, size, mtime, rights, link, xattrs } = entry;
    const isOrdinary = (mode & S.IFMT) === S.IFREG && link === "" && xattrs.size === 0;
    if (this.#hasFailed || !isOrdinary || size > BATCH_BYTES || typeof rights !== "object") return false;
    if (this.#bytes + size > BATCH_BYTES || this.#queued.length === BATCH_FILES) await this.#send();
    const into = this.#contents.subarray(this.#bytes, this.#bytes + size);
    if (!await readWhole(this.points, entry, into)) return false;
    const { uid, gid } = rights;
    const file = { target: this.host.folder + path, size, uid, gid, mode: mode & 0o7777, mtime };
    this.#queued.push({ path, entry, file });
    this.#bytes += size;
    return true;
  }

  /** Resolves when each queued file has been written or retried. */
  async drain(): Promise<void> {
    if (this.#queued.length > 0) await this.#send();
    await this.#settle();
  }

  [Symbol.dispose](): void {
    this.#worker?.terminate();
  }

  async #send(): Promise<void> {
    await this.#settle();
    const batch = this.#queued.splice(0);
    const result = this.#channel.remote<Calls>().write(batch.map(({ file }) => file), this.#contents)
      // If the Worker fails, the whole batch is retried without it.
      .catch(() => ({ count: 0, contents: new Uint8Array(BATCH_BYTES) }));
    this.#sent = { batch, result };
    this.#contents = this.#spare;
    this.#bytes = 0;
  }

  async #settle(): Promise<void> {
    if (this.#sent === undefined) return;
    const { batch, result } = this.#sent;
    this.#sent = undefined;
    const { count, contents } = await result;
    this.#spare = contents;
    this.#hasFailed ||= count < batch.length;
    for (const { entry } of batch.slice(0, count)) this.host.onWritten(entry);
    for (const { path, entry } of batch.slice(count)) await this.host.retry(path, entry);
  }

  #start(): StartedWorker {
    const worker = startWorker(new URL("./small_file_worker.ts", import.meta.url), "restore");
    worker.onmessage = ({ data }) => this.#channel.receive(data);
    worker.onerror = (event) => {
      event.preventDefault();
      this.#channel.close(new NineError("EIO", `The Worker that writes files has ended: ${event.message}`));
    };
    return worker;
  }
}
