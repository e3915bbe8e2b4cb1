import type { MaybePromise, RequestContext } from "../../9p/mod.ts";
import { Reader } from "./feed.ts";

/** The node's end of one open `watch`. */
export interface Watches {
  write(requests: Uint8Array): void;
  close(): void;
}

/** `send` resolves when the reader has room for more. */
export type OpenWatches = (
  call: RequestContext,
  send: (reports: readonly object[]) => Promise<void>,
) => Promise<Watches>;

/** Bytes of reports that may wait for the reader before their sender waits too. */
const WAITING_BYTES = 128 * 1024;

/** An open `watch`. Unlike a feed, it loses no line: a slow reader delays its own reports. */
export class WatchFile {
  readonly #reader: Reader;
  #watches!: Watches;
  #room = Promise.withResolvers<void>();
  #isClosed = false;

  static async open(openWatches: OpenWatches, call: RequestContext): Promise<WatchFile> {
    const file = new WatchFile(call);
    file.#watches = await openWatches(call, (reports) => file.#send(reports));
    return file;
  }

  private constructor({ user }: RequestContext) {
    this.#reader = new Reader(Infinity, user, () => {});
  }

  read(max: number, signal: AbortSignal): MaybePromise<Uint8Array> {
    const lines = this.#reader.read(max, signal);
    this.#room.resolve();
    this.#room = Promise.withResolvers();
    return lines;
  }

  write(requests: Uint8Array): void {
    this.#watches.write(requests);
  }

  close(): void {
    this.#isClosed = true;
    this.#room.resolve();
    this.#watches.close();
  }

  async #send(reports: readonly object[]): Promise<void> {
    if (this.#isClosed) return;
    this.#reader.pushAll(reports);
    while (!this.#isClosed && this.#reader.queuedBytes > WAITING_BYTES) await this.#room.promise;
  }
}
