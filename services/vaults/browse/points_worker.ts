import { orAborted } from "../../../lib/async/or_aborted.ts";
import { within } from "../../../lib/async/pause.ts";
import { CallChannel, invoke, type Remote } from "../../../lib/supervisor/mod.ts";
import { NineError, type StartedWorker, startWorker } from "../../../os/mod.ts";
import { bufferOf } from "../job/buffer_of.ts";
import type { Item, Location, PointCalls, PointsHost } from "./messages.ts";
import type { PointReader } from "./point_reader.ts";

/** The next request after such a pause downloads the names again. */
const IDLE_MS = 5 * 60_000;
/** The Worker has this long to close its files. */
const UNWIND_MS = 3000;

interface Running {
  readonly worker: StartedWorker;
  readonly channel: CallChannel;
  readonly reader: Remote<PointReader>;
  readonly idle: ReturnType<typeof setTimeout>;
  readonly stop: AbortController;
  readonly scratches: string[];
}

/** Runs a `PointReader` in a Worker for as long as it is used. No call depends on an earlier one, so open files outlast the Worker. */
export class PointsWorker implements PointCalls, AsyncDisposable {
  #running: Running | undefined;
  #ended: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  #headName: string | undefined;

  /** `headName` tells the head that this process last saw. When that changes, the new points are shown at once. */
  constructor(readonly host: PointsHost, readonly headName?: () => string | undefined) {}

  child(dir: Location, name: string, signal: AbortSignal): Promise<Item | undefined> {
    return this.#reader().child(dir, name, signal);
  }

  children(dir: Location, after: string, signal: AbortSignal): Promise<Item[]> {
    return this.#reader().children(dir, after, signal);
  }

  read(content: Uint8Array, offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> {
    return this.#reader().read(content, offset, length, signal);
  }

  lastComplete(file: Required<Location>, signal: AbortSignal): Promise<string | undefined> {
    return this.#reader().lastComplete(file, signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    if (this.#running) this.#end(this.#running);
    await this.#ended;
  }

  #reader(): Remote<PointReader> {
    if (this.#isClosed) throw new NineError("ESTALE", "This vault is no longer in use");
    const { reader, idle } = this.#running ??= this.#start();
    idle.refresh();
    const headName = this.headName?.();
    // This fails only if the Worker has ended, which the request after it reports.
    if (headName !== this.#headName) reader.expire().catch(() => {});
    this.#headName = headName;
    return reader;
  }

  #start(): Running {
    const worker = startWorker(new URL("./worker.ts", import.meta.url), "points");
    const channel = new CallChannel({
      post: (message, transfer) => worker.postMessage(message, transfer),
      serve: async (call) => {
        const { stop: { signal }, scratches } = running;
        signal.throwIfAborted();
        const result = await orAborted(Promise.resolve(invoke(this.host, call)), signal);
        if (call.method === "scratch") scratches.push(result as string);
        return result;
      },
      resultTransfers: bufferOf,
    });
    const running: Running = {
      worker,
      channel,
      reader: channel.remote<PointReader>(),
      idle: setTimeout(() => channel.hasPending ? running.idle.refresh() : this.#end(running), IDLE_MS),
      stop: new AbortController(),
      scratches: [],
    };
    worker.onmessage = ({ data }) => channel.receive(data);
    worker.onerror = (event) => {
      event.preventDefault();
      channel.close(new NineError("EIO", `The vault's Worker ended: ${event.message}`));
      this.#end(running);
    };
    return running;
  }

  #end(running: Running): void {
    if (this.#running !== running) return;
    this.#running = undefined;
    this.#ended = Promise.all([this.#ended, endWorker(running)]).then(() => {});
  }
}

async function endWorker({ worker, channel, reader, idle, stop, scratches }: Running): Promise<void> {
  clearTimeout(idle);
  stop.abort(new NineError("EIO", "The vault is closed"));
  // A Worker that cannot close its files is ended all the same, and its folders are removed here.
  await within(UNWIND_MS, reader.close().catch(() => {}));
  channel.close(stop.signal.reason);
  worker.terminate();
  await Promise.allSettled(scratches.map((path) => Deno.remove(path, { recursive: true })));
}
