import { type Client, NineError } from "../../9p/mod.ts";

/** The lowest assumed bandwidth, which bounds how long a large write may delay replies. */
const BYTES_A_SECOND = 64 * 1024;

/**
 * Ends a connection whose server has silently gone, as when a machine sleeps or loses its network. Sends a
 * probe while requests wait and nothing arrives.
 */
export class Pulse {
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When somebody began to wait. */
  #since = 0;
  /** When the unanswered probe was sent, by `performance.now()`. */
  askedAtMs: number | undefined;

  /** `silentMs`: the longest silence while a request waits. The probe is sent after half of it. */
  constructor(readonly client: Client, readonly silentMs: number) {}

  /** A request is on its way. */
  watch(): void {
    if (this.#timer !== undefined) return;
    this.#since = performance.now();
    this.#lookIn(this.silentMs / 2);
  }

  #lookIn(ms: number): void {
    this.#timer = setTimeout(() => this.#look(), ms);
  }

  #look(): void {
    this.#timer = undefined;
    const { client, silentMs } = this;
    if (client.end) return;
    if (this.askedAtMs !== undefined && client.heardAtMs >= this.askedAtMs) this.askedAtMs = undefined;
    if (client.inFlight === 0 && this.askedAtMs === undefined) return;
    const now = performance.now();
    if (this.askedAtMs === undefined) {
      const leftMs = Math.max(client.heardAtMs, this.#since) + silentMs / 2 - now;
      if (leftMs > 0) return this.#lookIn(leftMs);
      this.askedAtMs = now;
      client.ping();
    }
    const leftMs = this.askedAtMs + silentMs / 2 + client.bytesUnanswered / BYTES_A_SECOND * 1000 - now;
    if (leftMs > 0) return this.#lookIn(leftMs);
    client.breakOff(new NineError("ETIMEDOUT", `Nothing came for ${silentMs} ms, though requests wait`));
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
