import { Child, type Instance, type Run, WorkerThread } from "../../lib/supervisor/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { Report, Start } from "./messages.ts";

export interface RunningHttp {
  /** One for each listener. */
  readonly urls: readonly string[];
  readonly ports: readonly number[];
  /** Of the listeners that serve other machines. */
  readonly outerUrls: readonly string[];
  /** Why listeners lack a certificate or cannot renew it. */
  troubles(): readonly string[];
  stop(): Promise<void>;
}

/**
 * Resolves when all listeners are open, and throws why one is not. From then on the Worker is supervised. `onRested` is
 * called when requests have ceased.
 */
export async function startHttp(start: Start, onRested?: () => void): Promise<RunningHttp> {
  const listening = Promise.withResolvers<Pick<RunningHttp, "urls" | "outerUrls">>();
  let { listens } = start;
  let troubles: readonly string[] = [];
  let hasListened = false;

  function spawn(run: Run): Instance {
    const thread = new WorkerThread<Start | "stop", Report>(new URL("./worker.ts", import.meta.url), {
      name: "http",
      onMessage(report) {
        if (report.kind === "listening") {
          // Clients know these ports, so a successor takes the same ones where any would have done.
          listens = listens.map((listen, i) => ({ ...listen, port: report.ports[i] }));
          hasListened = true;
          listening.resolve(report);
          run.ready();
        } else if (report.kind === "failed") {
          listening.reject(new NineError(report.errno, report.message));
          thread.kill(report.message);
        } else if (report.kind === "troubles") troubles = report.troubles;
        else if (report.kind === "rested") onRested?.();
        else thread.kill();
      },
      onExit(reason) {
        troubles = [];
        listening.reject(new NineError("EIO", `The Worker for HTTP failed: ${reason}`));
        if (!hasListened) void child.close();
        run.exited(reason);
      },
    });
    thread.post({ ...start, listens });
    return {
      stop: () => thread.post("stop"),
      kill: (reason) => thread.kill(reason),
      memory: () => thread.memory(),
    };
  }

  const child = new Child({ spawn });
  child.send("start");
  try {
    const { urls, outerUrls } = await listening.promise;
    child.list("http");
    return {
      urls,
      outerUrls,
      ports: listens.map(({ port }) => port),
      troubles: () => troubles,
      stop: () => child.close(),
    };
  } catch (thrown) {
    await child.close();
    throw thrown;
  }
}
