import { pause } from "../../../lib/async/pause.ts";
import { backOffMs, Errno, errnoOf } from "../../../os/mod.ts";
import type { LockMode, VaultStore } from "./vault_store.ts";

/** Waits while another node or command has the lock. */
export async function lockWhenFree(
  store: Pick<VaultStore, "lock">,
  folder: string,
  mode: LockMode,
  signal: AbortSignal,
): Promise<void> {
  for (let tries = 1;; tries++) {
    try {
      return await store.lock(folder, mode);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EBUSY) throw thrown;
    }
    await pause(backOffMs({ firstMs: 200, lastMs: 5000 }, tries, Math.random()), signal);
    signal.throwIfAborted();
  }
}
