/** The Worker of one job. */
import type { WorkerScope } from "../../../os/mod.ts";
import { describe, type Opener, restore, type RestoreJob, update, type UpdateJob } from "../exchange/mod.ts";
import type { Calls, FromWorker, Result, ToWorker } from "./messages.ts";
import { resultOf, valueOf } from "./result.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<ToWorker, FromWorker>;
const waiting = new Map<number, (result: Result) => void>();
let last = 0;

const main = new Proxy({} as Calls, {
  get: (_, name: keyof Calls) => (...args: unknown[]) =>
    new Promise<Result>((resolve) => {
      waiting.set(++last, resolve);
      scope.postMessage({ kind: "call", id: last, name, args });
    }).then(valueOf),
});

async function replica() {
  const port = await main.openPort();
  return {
    write: (bytes: Uint8Array) => main.writePort(port, bytes),
    next: () => main.readPort(port),
    close: () => void main.closePort(port).catch(() => {}),
  };
}

const JOBS = {
  update: (job: UpdateJob) =>
    update(job, { store: main, replica, remember: main.remember, notice: main.notice }),
  describe: (opener: Opener) => describe(main, opener),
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
