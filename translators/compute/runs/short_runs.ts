import { evictOldest } from "../../../lib/evict_oldest.ts";
import type { RunRequest, RunResult } from "../../engine/mod.ts";
import type { Runner } from "./runner.ts";

/** Longer runs gain more from several cores than from sharing a message. */
const SHORT_US = 5000;
const RUNS_MAX = 32;
const INPUT_BYTES_MAX = 128 * 1024;
const KINDS_MAX = 64;

interface Waiting {
  readonly request: RunRequest;
  readonly stdin: Uint8Array;
  resolve(result: RunResult | Promise<RunResult>): void;
}

/** The runs of one user and module, with the same arguments and limits. */
interface Kind {
  isShort: boolean;
  /** Set while an order of short runs is under way. */
  waiting?: Waiting[];
}

/** Sends the short runs of a build to the engine together. Waking a Worker costs as much as such a run. */
export class ShortRuns {
  readonly #kinds = new Map<string, Kind>();

  run(runner: Runner, request: RunRequest): Promise<RunResult> {
    const { stdin, preopens, isSeekable, caller, module, args, limits } = request;
    if (stdin.kind !== "bytes" || stdin.bytes.length > INPUT_BYTES_MAX || preopens?.length || isSeekable) {
      return runner.run(request);
    }
    const key = JSON.stringify([caller, module.hash, args, Object.values(limits).join()]);
    const kind = this.#kinds.getOrInsert(key, { isShort: false });
    evictOldest(this.#kinds, KINDS_MAX);
    if (!kind.isShort) return measured(kind, runner.run(request));
    return new Promise((resolve) => {
      const isFirst = !kind.waiting;
      (kind.waiting ??= []).push({ request, stdin: stdin.bytes, resolve });
      if (isFirst) sendAll(runner, kind);
    });
  }
}

async function sendAll(runner: Runner, kind: Kind): Promise<void> {
  const waiting = kind.waiting!;
  while (waiting.length > 0 && kind.isShort) {
    const first = waiting.shift()!;
    const more = waiting.slice(0, RUNS_MAX).map(({ stdin, request: { seed, env = [] } }) => ({
      stdin,
      seed,
      env,
    }));
    const running = measured(kind, runner.run({ ...first.request, more }));
    first.resolve(running);
    // The first run's caller gets its error. The runs without a result go into the next order.
    for (const result of (await running.catch(() => undefined))?.more ?? []) waiting.shift()!.resolve(result);
  }
  kind.waiting = undefined;
  for (const { request, resolve } of waiting) resolve(measured(kind, runner.run(request)));
}

async function measured(kind: Kind, running: Promise<RunResult>): Promise<RunResult> {
  const result = await running;
  const isPlain = !result.failure && result.stderr.length === 0 && !result.asked;
  kind.isShort = isPlain && [result, ...result.more ?? []].some(({ wallUs }) => wallUs < SHORT_US);
  return result;
}
