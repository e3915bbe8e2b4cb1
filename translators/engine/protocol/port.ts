import type { FromWorker, ToWorker } from "./messages.ts";

/** The pool's end of the connection to a Worker or a process that runs guests. */
export interface Port {
  post(message: Exclude<ToWorker, { kind: "start" | "end" }>): void;
  /** Answers a call. `raw` is copied. */
  answer(call: number, value: unknown, raw?: Uint8Array): void;
  refuse(call: number, thrown: unknown): void;
  /** Ends a run, wherever it is. */
  stop(run: number): void;
  /** There is nothing more to do. */
  end(): void;
  kill(reason: string): void;
}

export interface PortListener {
  hear(message: FromWorker): void;
  /** The other end is of no more use. */
  lose(reason: string): void;
}
