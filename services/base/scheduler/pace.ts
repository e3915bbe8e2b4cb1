import type { Priority } from "../../../lib/async/precedence.ts";

/** How long requests may follow each other before the node looks at its sockets. */
const SLICE_MS = 2;
/** A user or a class counts as active for this long after a request. */
export const ACTIVE_MS = 2000;
/** A request that takes longer waits for an event rather than for its server, and leaves the window. */
export const WINDOW_MS = 100;
/** After such a time without requests, the node has looked at its sockets. */
const IDLE_MS = 1;

/** While a higher class is active: a class's part of a slice, and how many of its requests may be under way. */
export const OUTRANKED = { normal: { sliceMs: 0.5, window: 16 }, low: { sliceMs: 0.1, window: 4 } } as const;

/** A request that is under way in a file server. */
export interface Flight {
  readonly sinceMs: number;
}

/**
 * Keeps requests where a scheduler can still reorder them. A request cannot be overtaken once it runs, or waits at an
 * import or in a server's process, and an urgent one is not even seen until the node looks at its sockets. So work
 * goes in slices, and lower classes get short slices and a small window.
 */
export class Pace {
  #busyMs = 0;
  #endedMs = -Infinity;
  readonly #classes = { high: newClass(), normal: newClass(), low: newClass() };

  arrived(served: Priority, nowMs: number): void {
    this.#classes[served].activeMs = nowMs;
    if (nowMs - this.#endedMs > IDLE_MS) this.rested();
  }

  mayStart(served: Priority, nowMs: number): boolean {
    if (this.needsRest(served, nowMs)) return false;
    if (!this.#isOutranked(served, nowMs)) return true;
    const { flights } = this.#classes[served];
    for (const flight of flights) {
      if (nowMs - flight.sinceMs < WINDOW_MS) break;
      flights.delete(flight);
    }
    return flights.size < OUTRANKED[served].window;
  }

  /** Whether the class has used up its slice. */
  needsRest(served: Priority, nowMs: number): boolean {
    return this.#busyMs >= SLICE_MS ||
      this.#isOutranked(served, nowMs) && this.#classes[served].busyMs >= OUTRANKED[served].sliceMs;
  }

  /** Starting a request has kept the node busy from `fromMs` to `toMs`. */
  worked(served: Priority, fromMs: number, toMs: number): void {
    this.#busyMs += toMs - fromMs;
    this.#classes[served].busyMs += toMs - fromMs;
    this.#classes[served].activeMs = this.#endedMs = toMs;
  }

  /** The requests of the class that are under way, the oldest first. */
  flights(served: Priority): Set<Flight> {
    return this.#classes[served].flights;
  }

  /** The node has looked at its sockets. */
  rested(): void {
    const { high, normal, low } = this.#classes;
    this.#busyMs =
      high.busyMs =
      normal.busyMs =
      low.busyMs =
        0;
  }

  #isOutranked(served: Priority, nowMs: number): served is "normal" | "low" {
    const { high, normal } = this.#classes;
    if (served === "high") return false;
    return nowMs - (served === "low" ? Math.max(high.activeMs, normal.activeMs) : high.activeMs) < ACTIVE_MS;
  }
}

function newClass() {
  return { busyMs: 0, activeMs: -Infinity, flights: new Set<Flight>() };
}
