import type { StartedWorker } from "../../../os/mod.ts";

const KEPT_MS = 10_000;

/** Keeps a job's Worker for a job that follows soon. A new one takes over half a second. */
export class SpareWorker {
  #worker: StartedWorker | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  take(): StartedWorker | undefined {
    const worker = this.#worker;
    clearTimeout(this.#timer);
    this.#worker = undefined;
    return worker;
  }

  keep(worker: StartedWorker): void {
    this.end();
    worker.onmessage = null;
    worker.onerror = (event) => (event.preventDefault(), this.end());
    this.#worker = worker;
    this.#timer = setTimeout(() => this.end(), KEPT_MS);
  }

  end(): void {
    this.take()?.terminate();
  }
}
