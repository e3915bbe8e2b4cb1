import { lookup } from "node:dns/promises";
import { pause } from "../../../lib/async/pause.ts";
import { isOnLan } from "../../../lib/io/lan.ts";
import { streamedBody } from "./streamed_body.ts";

/** The keys of `mesh:` in lux9.yaml that concern buckets. */
export interface BandwidthSettings {
  readonly bytesPerSecond?: number;
  readonly limitLan?: boolean;
  readonly limitBuckets?: boolean;
}

/** Uploads take turns in pieces of this duration, so the renewal of a lease does not wait behind a whole pack. */
const PIECE_MS = 50;

/** One bandwidth limit for all uploads of a node to buckets. */
export class UploadLimit {
  /** When the pieces that were scheduled so far are within the limit. */
  #dueMs = 0;

  constructor(readonly settings: () => BandwidthSettings | undefined) {}

  /** Whether uploads to this URL are limited now. */
  async covers(url: URL): Promise<boolean> {
    if (this.#bytesPerSecond === undefined) return false;
    if (this.settings()?.limitLan !== false) return true;
    // A name that only a proxy can resolve is not in the LAN.
    const found = await lookup(url.hostname.replace(/^\[|\]$/g, ""), { all: true }).catch(() => undefined);
    return !found?.every(({ address }) => isOnLan(address));
  }

  /** A body for `fetch` that leaves at the limit's pace. */
  paced(bytes: Uint8Array, signal: AbortSignal, onProgress: () => void): Blob {
    return streamedBody(bytes.length, () => this.#pieces(bytes, signal, onProgress));
  }

  get #bytesPerSecond(): number | undefined {
    const settings = this.settings();
    return settings?.limitBuckets ? settings.bytesPerSecond : undefined;
  }

  async *#pieces(bytes: Uint8Array, signal: AbortSignal, onProgress: () => void): AsyncGenerator<Uint8Array> {
    for (let sent = 0; sent < bytes.length && !signal.aborted;) {
      const bytesPerMs = (this.#bytesPerSecond ?? Infinity) / 1000;
      const piece = bytes.slice(sent, sent + Math.ceil(bytesPerMs * PIECE_MS));
      const nowMs = performance.now();
      this.#dueMs = Math.max(this.#dueMs, nowMs) + piece.length / bytesPerMs;
      await pause(this.#dueMs - nowMs, signal);
      sent += piece.length;
      onProgress();
      yield piece;
    }
  }
}
