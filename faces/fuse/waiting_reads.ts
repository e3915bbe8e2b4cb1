import type { RequestContext } from "../../9p/mod.ts";
import { Subscribers } from "../../os/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { UNINTERRUPTED } from "./kernel/request.ts";

const READ_BYTES = 64 * 1024;

/**
 * The reads of a file that waits for its next bytes, as `/log/events` does. No signal cancels the read that is under way at
 * the server. So an interrupted program loses no bytes, and O_NONBLOCK and poll(2) know whether there are any.
 */
export class WaitingReads {
  /** `isReady` has become true. */
  readonly ready = new Subscribers();
  readonly #closing = new AbortController();
  #offset = 0;
  #reading: Promise<void> | undefined;
  #came: { bytes: Uint8Array } | { thrown: unknown } | undefined;

  /** Without `readsAhead`, bytes that no program has asked for stay at the server, for the file's next reader. */
  constructor(
    readonly read: (offset: number, into: Uint8Array, call: RequestContext) => Promise<Uint8Array>,
    readonly readsAhead: boolean,
  ) {
    if (readsAhead) this.ask();
  }

  /** Starts a read, unless one is under way or its bytes are still here. */
  ask(count = READ_BYTES): void {
    this.#reading ??= this.#readNext(count);
  }

  /** Whether `take` would not wait. */
  get isReady(): boolean {
    return this.#came !== undefined;
  }

  async take(count: number, { signal }: Pick<RequestContext, "signal">): Promise<Uint8Array> {
    while (!this.#came) {
      this.ask(count);
      await orAborted(this.#reading!, signal);
    }
    const came = this.#came;
    if ("bytes" in came && came.bytes.length > count) this.#came = { bytes: came.bytes.subarray(count) };
    else this.#came = this.#reading = undefined;
    if (this.readsAhead) this.ask();
    if ("thrown" in came) throw came.thrown;
    return came.bytes.subarray(0, count);
  }

  close(): void {
    this.#closing.abort();
  }

  async #readNext(count: number): Promise<void> {
    try {
      const call = { ...UNINTERRUPTED, signal: this.#closing.signal };
      const bytes = await this.read(this.#offset, new Uint8Array(count), call);
      this.#offset += bytes.length;
      this.#came = { bytes };
    } catch (thrown) {
      this.#came = { thrown };
    }
    this.ready.emit();
  }
}
