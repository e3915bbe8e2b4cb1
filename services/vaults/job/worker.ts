/** The Worker of one job. */
import type { WorkerScope } from "../../../os/mod.ts";
import {
  describe,
  type Opener,
  previewPrune,
  type PrunePreviewJob,
  type ReadJob,
  restore,
  type RestoreJob,
  serveReads,
  update,
  type UpdateJob,
} from "../exchange/mod.ts";
import type { Calls, FromWorker, Result, ToWorker } from "./messages.ts";
import { bufferOf, resultOf, valueOf } from "./result.ts";
import { OBJECT } from "../store/mod.ts";
import type { Frame } from "../../../state/volume/mod.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<ToWorker, FromWorker>;
const waiting = new Map<number, (result: Result) => void>();
let last = 0;

const main = new Proxy({} as Calls, {
  get: (_, name: keyof Calls) => (...args: unknown[]) =>
    new Promise<Result>((resolve) => {
      waiting.set(++last, resolve);
      const given = name === "writePort"
        ? (args[1] as Frame).payload
        : name === "put" && OBJECT.test(args[0] as string) && args[1];
      scope.postMessage({ kind: "call", id: last, name, args }, bufferOf(given));
    }).then(valueOf),
});

async function replica() {
  const port = await main.openPort();
  return {
    write: (frame: Frame) => main.writePort(port, frame),
    next: () => main.readPort(port),
    close: () => void main.closePort(port).catch(() => {}),
  };
}

const JOBS = {
  update: (job: UpdateJob) =>
    update(job, {
      store: main,
      replica,
      remember: main.remember,
      notice: main.notice,
      pass: main.pass,
      nowMs: Date.now,
    }),
  read: (job: ReadJob) =>
    serveReads(job, { store: main, replica, known: main.known, nextQuestion: main.nextQuestion }),
  describe: (opener: Opener) => describe(main, opener),
  previewPrune: (job: PrunePreviewJob) => previewPrune(job, main),
  restore: (job: RestoreJob) => restore(job, main),
};

scope.onmessage = async ({ data }) => {
  if (data.kind !== "result") {
    return scope.postMessage({
      kind: "end",
      result: await resultOf(() => JOBS[data.kind](data.job as never)),
    });
  }
  waiting.get(data.id)?.(data.result);
  waiting.delete(data.id);
};
