import type { FaceNode } from "../../faces/http/mod.ts";
import type { WebSettings } from "../../lib/io/http_client.ts";
import { Child, type Instance, type Run, WorkerThread } from "../../lib/supervisor/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { Listening, Order, Report, Start } from "./messages.ts";

export interface RunningHttp {
  listening(): Listening;
  /** Why listeners lack a certificate or cannot renew it. */
  troubles(): readonly string[];
  configureWeb(settings: WebSettings): void;
  breakLock(token: string): void;
  stop(): Promise<void>;
}

export interface HttpHooks {
  /** Requests have ceased. */
  onRested?(): void;
  enforceLock: FaceNode["enforceLock"];
}

/**
 * Resolves when all listeners are open or wait for their addresses, and throws any other failure. From then on the Worker is supervised.
 */
export async function startHttp(start: Start, web: WebSettings, hooks: HttpHooks): Promise<RunningHttp> {
  const listening = Promise.withResolvers<void>();
  let { listens } = start;
  let errors: readonly string[] = [];
  let latest: Listening | undefined;
  let running: WorkerThread<Order, Report> | undefined;

  function spawn(run: Run): Instance {
    let isReady = false;
    const thread = running = new WorkerThread<Order, Report>(new URL("./worker.ts", import.meta.url), {
      name: "http",
      onMessage(report) {
        if (report.kind === "listening") {
          // Clients know these ports, so a successor takes the same ones where any would have done.
          listens = listens.map((listen, i) => ({ ...listen, port: report.ports[i] }));
          latest = report;
          listening.resolve();
          if (!isReady) run.ready();
          isReady = true;
        } else if (report.kind === "failed") {
          listening.reject(new NineError(report.errno, report.message));
          thread.kill(report.message);
        } else if (report.kind === "troubles") errors = report.troubles;
        else if (report.kind === "rested") hooks.onRested?.();
        else if (report.kind === "lock") {
          hooks.enforceLock(report.token, report.lock).then(
            () => thread.post({ enforced: report.id }),
            (thrown) => thread.kill(reasonOf(thrown)),
          );
        } else thread.kill();
      },
      onExit(reason) {
        running = undefined;
        errors = [];
        listening.reject(new NineError("EIO", `The Worker for HTTP failed: ${reason}`));
        if (!latest) void child.close();
        run.exited(reason);
      },
    });
    thread.post({ web });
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
    await listening.promise;
    child.list("http");
    return {
      listening: () => latest!,
      troubles: () => errors,
      configureWeb(settings) {
        web = settings;
        running?.post({ web });
      },
      breakLock: (token) => running?.post({ broken: token }),
      stop: () => child.close(),
    };
  } catch (thrown) {
    await child.close();
    throw thrown;
  }
}
