import { CallChannel } from "../../../../lib/supervisor/mod.ts";
import { NineError, type StartedWorker, startWorker } from "../../../../os/mod.ts";
import { type PackJob, type PackResult, writePack } from "./write_pack.ts";

/** More would wait for the disk, and each takes memory. */
export const WORKERS_MAX: number = Math.min(4, navigator.hardwareConcurrency);

interface PackWorker {
  readonly worker: StartedWorker;
  readonly channel: CallChannel;
  jobs: number;
}

/** The threads that write packs. Without any, this thread does. */
export class PackWorkers implements Disposable {
  readonly #workers: PackWorker[];

  constructor(readonly count: number) {
    this.#workers = Array.from({ length: count }, start);
  }

  /** It takes the sealed pack away. */
  async write(job: PackJob): Promise<PackResult> {
    if (this.count === 0) return writePack(job);
    const idlest = this.#workers.reduce((best, one) => one.jobs < best.jobs ? one : best);
    idlest.jobs++;
    return await idlest.channel.remote<{ writePack: typeof writePack }>().writePack(job)
      .finally(() => idlest.jobs--);
  }

  [Symbol.dispose](): void {
    for (const { worker } of this.#workers) worker.terminate();
  }
}

function start(): PackWorker {
  const worker = startWorker(new URL("./worker.ts", import.meta.url), "restore");
  const channel = new CallChannel({
    post: (message, transfer) => worker.postMessage(message, transfer),
    argumentTransfers({ args }) {
      const { sealed } = args[0] as PackJob;
      return sealed.length === sealed.buffer.byteLength ? [sealed.buffer as ArrayBuffer] : [];
    },
  });
  worker.onmessage = ({ data }) => channel.receive(data);
  worker.onerror = (event) => {
    event.preventDefault();
    channel.close(new NineError("EIO", `The Worker that writes files has ended: ${event.message}`));
  };
  return { worker, channel, jobs: 0 };
}
