/** The Worker that makes a first copy. Filling a new database would block the main isolate for too long. */
import { type ErrnoName, errnoName, NineError } from "../../../../9p/mod.ts";
import { cloningFolder, FRAME, type Frame } from "../../../../state/volume/mod.ts";
import {
  errorMessage,
  type ExchangeRequest,
  type Holder,
  type Holders,
  receiveClone,
  type Source,
} from "../../../../state/worker/mod.ts";
import { within } from "../../../../lib/async/pause.ts";
import type { WorkerScope } from "../../../../os/mod.ts";
import type { FromCopyWorker, ToCopyWorker } from "./first_copy_messages.ts";
import { writeUnconfirmed } from "../unconfirmed.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<ToCopyWorker, FromCopyWorker>;

/** The shortest interval between progress messages. */
const PROGRESS_MS = 200;
/** The attempt fails if no holder sends anything for this long. */
const SILENT_MS = 60_000;

const fromHolders: Extract<ToCopyWorker, { kind: "fromHolder" }>[] = [];
const came: Uint8Array[] = [];
let isEnded = false;
let wake: (() => void) | undefined;
let toldMs = 0;

const source: Source = {
  async read() {
    while (came.length === 0 && !isEnded) await new Promise<void>((next) => wake = next);
    const frames = came.splice(0).map((payload): Frame => ({ kind: FRAME.message, payload }));
    // The caller consumes them before its next read.
    const bytes = frames.reduce((sum, { payload }) => sum + payload.byteLength, 0);
    if (bytes > 0) scope.postMessage({ kind: "took", bytes });
    return frames;
  },
  write({ kind, payload }) {
    if (kind === FRAME.message) scope.postMessage({ kind: "message", payload });
    else {
      const { key } = JSON.parse(new TextDecoder().decode(payload)) as ExchangeRequest;
      scope.postMessage({ kind: "begin", key: key! });
    }
    return Promise.resolve();
  },
};

function holdersOf(count: number): Holders {
  const all = Array.from({ length: count }, (_, holder): Holder => ({
    send: (payload) => scope.postMessage({ kind: "toHolder", holder, payload }),
    refuse: (reason) => scope.postMessage({ kind: "refuseHolder", holder, reason }),
  }));
  return {
    open() {
      for (const holder of all.keys()) scope.postMessage({ kind: "readHolder", holder });
      return all;
    },
    async read() {
      const untilMs = performance.now() + SILENT_MS;
      while (fromHolders.length === 0) {
        const leftMs = untilMs - performance.now();
        if (leftMs <= 0) throw new NineError("ETIMEDOUT", `No contents came for ${SILENT_MS / 1000} s`);
        await within(leftMs, new Promise<void>((next) => wake = next));
      }
      const { holder, payload } = fromHolders.shift()!;
      if (payload !== undefined) scope.postMessage({ kind: "readHolder", holder });
      return [all[holder], payload];
    },
  };
}

scope.onmessage = ({ data }) => {
  if (data.kind === "start") void make(data);
  else if (data.kind === "message") came.push(data.payload);
  else if (data.kind === "fromHolder") fromHolders.push(data);
  else isEnded = true;
  wake?.();
};

async function make(
  { folder, contents, namesFirst, keyFile, unconfirmedFrom, checkPort, holders }: Extract<
    ToCopyWorker,
    { kind: "start" }
  >,
): Promise<void> {
  try {
    const cloned = await receiveClone(folder, source, {
      contents,
      namesFirst,
      keyFile,
      checkPort,
      holders: holders > 1 ? holdersOf(holders) : undefined,
      onProgress(progress) {
        // Before the clone becomes a volume, so that no crash leaves one without the mark.
        if (progress.isChecking && unconfirmedFrom !== undefined) {
          writeUnconfirmed(cloningFolder(folder), { from: unconfirmedFrom, sinceMs: Date.now() });
        }
        if (performance.now() < toldMs + PROGRESS_MS && !progress.isChecking) return;
        toldMs = performance.now();
        scope.postMessage({ kind: "progress", progress });
      },
    });
    scope.postMessage({ kind: "done", cloned });
  } catch (thrown) {
    const { errno, message } = errorMessage(thrown);
    scope.postMessage({ kind: "failed", errno: errnoName(errno) as ErrnoName, reason: message });
  }
}
