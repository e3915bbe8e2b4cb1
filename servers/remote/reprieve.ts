import type { RequestContext } from "../../9p/mod.ts";
import { onAbort } from "../../lib/async/or_aborted.ts";

/** How long an action may go on after a flush. */
const REPRIEVE_MS = 1000;

/** Delays the abort of `action`: a change that was made must still be reported after a flush (rule R32). */
export async function reprieved<T>(
  { user, signal }: RequestContext,
  action: (call: RequestContext) => Promise<T>,
): Promise<T> {
  const later = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const wait = () => timer = setTimeout(() => later.abort(signal.reason), REPRIEVE_MS);
  using _listener = onAbort(signal, wait);
  try {
    return await action({ user, signal: later.signal });
  } finally {
    clearTimeout(timer);
  }
}
