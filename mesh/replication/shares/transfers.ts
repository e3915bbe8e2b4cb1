import type { Duplex } from "../../../9p/mod.ts";

/** The bytes that went one way. */
export interface Flow {
  /** Since this node started. */
  readonly bytes: number;
  /** The average over the last seconds; 0 unless a transfer is running. */
  readonly bytesPerSecond: number;
  /** The bytes of the running transfer so far; absent if none is running. */
  readonly bytesSoFar?: number;
}

/** The traffic of one shared volume with one member. */
export interface Transfer {
  readonly node: string;
  readonly received: Flow;
  readonly sent: Flow;
}

/** The rate is the average over this many seconds, and a transfer has ended after as many quiet ones. */
const WINDOW_SEC = 3;
/** Fewer bytes in the window are hints and answers to `lux9 mesh status`, which are no transfer. */
const TRANSFER_BYTES_MIN = 16 * 1024;

/** Counts the bytes that one shared volume exchanges with each member. It has no timer, so it costs nothing at rest. */
export class Transfers {
  readonly #meters = new Map<string, { received: Meter; sent: Meter }>();
  readonly #nowMs: () => number;

  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** The same stream, with its bytes counted for that member. */
  counted(node: string, stream: Duplex): Duplex {
    const meters = this.#meters.get(node) ?? { received: new Meter(), sent: new Meter() };
    this.#meters.set(node, meters);
    return {
      read: async (into) => {
        const count = await stream.read(into);
        if (count !== null) meters.received.add(count, this.#nowMs());
        return count;
      },
      write: async (bytes) => {
        const count = await stream.write(bytes);
        meters.sent.add(count, this.#nowMs());
        return count;
      },
      close: () => stream.close(),
    };
  }

  list(): Transfer[] {
    const nowMs = this.#nowMs();
    return Array.from(this.#meters, ([node, { received, sent }]) => (
      { node, received: received.flow(nowMs), sent: sent.flow(nowMs) }
    ));
  }
}

class Meter {
  #bytes = 0;
  /** The seconds of the window that had traffic, oldest first. */
  #seconds: { readonly startMs: number; bytes: number }[] = [];
  /** The total when the current transfer began. */
  #bytesBefore = 0;

  add(count: number, nowMs: number): void {
    const last = this.#seconds.at(-1);
    if (last !== undefined && nowMs < last.startMs + 1000) last.bytes += count;
    else {
      const recent = this.#recent(nowMs);
      if (recent < TRANSFER_BYTES_MIN) this.#bytesBefore = this.#bytes - recent;
      this.#seconds.push({ startMs: nowMs, bytes: count });
    }
    this.#bytes += count;
  }

  flow(nowMs: number): Flow {
    const bytes = this.#bytes;
    const recent = this.#recent(nowMs);
    if (recent < TRANSFER_BYTES_MIN) return { bytes, bytesPerSecond: 0 };
    // The first bytes fill socket buffers at once, which says nothing about the link.
    const bytesPerSecond = Math.round(recent * 1000 / Math.max(1000, nowMs - this.#seconds[0].startMs));
    return { bytes, bytesPerSecond, bytesSoFar: bytes - this.#bytesBefore };
  }

  /** Drops the seconds that have left the window, and returns the bytes of the others. */
  #recent(nowMs: number): number {
    this.#seconds = this.#seconds.filter(({ startMs }) => startMs >= nowMs - WINDOW_SEC * 1000);
    return this.#seconds.reduce((sum, { bytes }) => sum + bytes, 0);
  }
}
