/** How often to look for an idle Worker that can give way. */
const LOOK_MS = 50;

/** A volume's Worker, as the limit sees it. */
export interface Limited {
  /** The `performance.now()` at which the Worker became idle. Undefined while it works, starts or exits. */
  idleSinceMs(): number | undefined;
  rest(): void;
}

/**
 * Bounds how many state Workers run at once. A volume that waits for its turn loses nothing: its changes are in its log.
 * Busy Workers may be waiting for that volume, as in an exchange, so one more is let in whenever none has ended for `timeoutMs`.
 */
export class WorkerLimit {
  readonly #running = new Set<Limited>();
  readonly #waiting = new Map<Limited, () => void>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #movedMs = 0;

  constructor(readonly most: number, readonly timeoutMs: number) {}

  /** Waits for a free slot. Undefined if the Worker may start at once. */
  enter(worker: Limited): Promise<void> | undefined {
    if (this.#running.size < this.most) {
      this.#running.add(worker);
      return;
    }
    if (this.#waiting.size === 0) this.#movedMs = performance.now();
    this.#timer ??= setTimeout(() => this.#look());
    return new Promise((start) => this.#waiting.set(worker, start));
  }

  /** Call when a Worker has exited, or no longer waits. */
  leave(worker: Limited): void {
    this.#waiting.get(worker)?.();
    this.#waiting.delete(worker);
    this.#running.delete(worker);
    if (this.#running.size < this.most) this.#admit();
  }

  #admit(): void {
    const [first] = this.#waiting;
    if (!first) return;
    const [worker, start] = first;
    this.#waiting.delete(worker);
    this.#running.add(worker);
    this.#movedMs = performance.now();
    start();
  }

  #look(): void {
    this.#timer = undefined;
    if (this.#running.size + this.#waiting.size <= this.most) return;
    const [oldest] = [...this.#running].filter((worker) => worker.idleSinceMs() !== undefined)
      .sort((a, b) => a.idleSinceMs()! - b.idleSinceMs()!);
    oldest?.rest();
    if (performance.now() - this.#movedMs >= this.timeoutMs) this.#admit();
    this.#timer = setTimeout(() => this.#look(), LOOK_MS);
  }
}
