/** The Worker of one job. */
import { CallChannel, type CallMessage, invoke } from "../../../lib/supervisor/mod.ts";
import { collectGarbage } from "../../../lib/collect_garbage.ts";
import type { WorkerScope } from "../../../os/mod.ts";
import {
  describe,
  type Opener,
  previewPrune,
  type PrunePreviewJob,
  type ReadJob,
  restore,
  type RestoreJob,
  scrub,
  type ScrubJob,
  serveReads,
  update,
  type UpdateJob,
} from "../exchange/mod.ts";
import type { Calls } from "./messages.ts";
import { bufferOf } from "./buffer_of.ts";
import { OBJECT } from "../store/mod.ts";
import type { Frame } from "../../../state/volume/mod.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<CallMessage, CallMessage>;
const channel: CallChannel = new CallChannel({
  post: (message, transfer) => scope.postMessage(message, transfer),
  serve: (call) => invoke(JOBS, call),
  argumentTransfers({ method, args }) {
    if (method === "writePort") return bufferOf((args[1] as Frame).payload);
    return method === "put" && OBJECT.test(args[0] as string) ? bufferOf(args[1]) : [];
  },
});
const main = channel.remote<Calls>() as Calls;

async function replica() {
  const port = await main.openPort();
  return {
    write: (frame: Frame) => main.writePort(port, frame),
    next: () => main.readPort(port),
    close: () => void main.closePort(port).catch(() => {}),
  };
}

const JOBS = {
  async update(job: UpdateJob) {
    await update(job, {
      store: main,
      replica,
      remember: main.remember,
      notice: main.notice,
      pass: main.pass,
      scanEnds: main.scanEnds,
      nowMs: Date.now,
    });
    // The checkpoint follows in this Worker, and would not reuse the memory of the early upload.
    if (job.uploadsEarly) collectGarbage();
  },
  read: (job: ReadJob) =>
    serveReads(job, {
      store: main,
      replica,
      known: main.known,
      nextQuestion: main.nextQuestion,
      onDamage: main.onDamage,
    }),
  scrub: (job: ScrubJob) => scrub(job, main),
  describe: (opener: Opener) => describe(main, opener),
  previewPrune: (job: PrunePreviewJob) => previewPrune(job, main),
  restore: (job: RestoreJob) => restore(job, main),
};

scope.onmessage = ({ data }) => channel.receive(data);
