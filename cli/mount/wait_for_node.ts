import type { FileServer, MountedServer, RequestContext } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { Errno, errnoOf } from "../../os/mod.ts";

/** How often an offline node is asked again. */
const RETRY_MS = 500;

/** The calls that name a file. Those on open files wait in the node, and `df` should not wait at all. */
const BY_NAME = [
  "walk",
  "getattr",
  "setattr",
  "open",
  "create",
  "make",
  "remove",
  "unlink",
  "rename",
  "link",
  "readlink",
  "getxattr",
  "listxattr",
  "setxattr",
] as const;

export interface WaitingServer {
  readonly server: FileServer<object>;
  /** Whether a call is waiting for the node. */
  isWaiting(): boolean;
}

/**
 * Makes the calls of a mount of another node's folder wait for that node. Our own node refuses them with ENOTCONN while the
 * other is offline, which would end a build whenever the network drops. Repeating a call is safe, because a change that may
 * have been made fails with EIO instead. Calls wait until `waitMs` after the first refusal, and then fail at once.
 */
export function waitForNode(
  server: FileServer<object> & Partial<Pick<MountedServer, "unlink">>,
  waitMs: number,
  isConnected: () => boolean,
): WaitingServer {
  let deadlineMs: number | undefined;
  let waiting = 0;

  async function repeat(attempt: () => unknown, { signal }: RequestContext): Promise<unknown> {
    let hasWaited = false;
    try {
      while (true) {
        try {
          const result = await attempt();
          deadlineMs = undefined;
          return result;
        } catch (thrown) {
          if (errnoOf(thrown) !== Errno.ENOTCONN) {
            if (!signal.aborted) deadlineMs = undefined;
            throw thrown;
          }
          // If our own node is offline, the call has waited for that one already.
          if (!isConnected()) throw thrown;
          deadlineMs ??= performance.now() + waitMs;
          if (performance.now() >= deadlineMs) throw thrown;
        }
        if (!hasWaited) waiting++;
        hasWaited = true;
        await pause(RETRY_MS, signal);
        signal.throwIfAborted();
      }
    } finally {
      if (hasWaited) waiting--;
    }
  }

  const calls = BY_NAME.map((name) => [
    name,
    (...args: unknown[]) =>
      repeat(() => Reflect.apply(server[name]!, server, args), args.at(-1) as RequestContext),
  ]);
  return { server: { ...server, ...Object.fromEntries(calls) }, isWaiting: () => waiting > 0 };
}
