import { type CallCounter, newCallCounter, watchCalls } from "../../../lib/async/blocking_calls.ts";
import { STALL_MS } from "../../../lib/stages/mod.ts";
import { NineError } from "../../../os/mod.ts";

const NO_ANSWER = `A folder of this backup has not answered for more than ${STALL_MS / 1000} s: ` +
  "check its disk or network share. The node continues by itself when it answers";

export interface FolderCalls extends Disposable {
  readonly counter: CallCounter;
  /** Aborts when a call has blocked for too long. */
  readonly blocked: AbortSignal;
}

/** Watches an update's calls on the folders' disks. The update has the vault's lock, so a restore would wait for it too. */
export function watchFolderCalls(): FolderCalls {
  const counter = newCallCounter();
  const blocked = new AbortController();
  const watch = watchCalls(counter, STALL_MS, () => blocked.abort(new NineError("ETIMEDOUT", NO_ANSWER)));
  return { counter, blocked: blocked.signal, [Symbol.dispose]: () => watch[Symbol.dispose]() };
}
