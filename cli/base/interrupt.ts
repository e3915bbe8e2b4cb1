import { Exit } from "./exit.ts";

/** Runs `work` with a signal that ^C aborts. A failure after that is reported as the interruption, with this message. */
export async function interruptible<T>(
  message: () => string,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const aborter = new AbortController();
  const stop = () => aborter.abort(new Exit("interrupted", message()));
  Deno.addSignalListener("SIGINT", stop);
  try {
    return await work(aborter.signal);
  } catch (thrown) {
    aborter.signal.throwIfAborted();
    throw thrown;
  } finally {
    Deno.removeSignalListener("SIGINT", stop);
  }
}
