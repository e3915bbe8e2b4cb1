import { NineError } from "../../9p/mod.ts";
import type { Report, Start } from "./messages.ts";

export interface RunningHttp {
  /** One for each listener. */
  readonly urls: readonly string[];
  /** Why listeners lack a certificate or cannot renew it. */
  troubles(): readonly string[];
  stop(): Promise<void>;
}

const STOP_MS = 3000;

/** Resolves when all listeners are open, and throws why one is not. `onRested` is called when requests have ceased. */
export async function startHttp(start: Start, onRested?: () => void): Promise<RunningHttp> {
  const worker = new Worker(new URL("./worker.ts", import.meta.url), { type: "module", name: "http" });
  const listening = Promise.withResolvers<readonly string[]>();
  const stopped = Promise.withResolvers<void>();
  let troubles: readonly string[] = [];
  worker.onmessage = ({ data }: MessageEvent<Report>) => {
    if (data.kind === "listening") listening.resolve(data.urls);
    else if (data.kind === "failed") listening.reject(new NineError(data.errno, data.message));
    else if (data.kind === "troubles") troubles = data.troubles;
    else if (data.kind === "rested") onRested?.();
    else stopped.resolve();
  };
  worker.onerror = (event) => {
    // 9P goes on without it. Deno has printed the error.
    event.preventDefault();
    listening.reject(new NineError("EIO", `The Worker for HTTP failed: ${event.message}`));
    stopped.resolve();
  };
  async function stop(): Promise<void> {
    worker.postMessage("stop");
    const timer = setTimeout(stopped.resolve, STOP_MS);
    await stopped.promise;
    clearTimeout(timer);
    worker.terminate();
  }
  worker.postMessage(start);
  try {
    return { urls: await listening.promise, troubles: () => troubles, stop };
  } catch (thrown) {
    worker.terminate();
    throw thrown;
  }
}
