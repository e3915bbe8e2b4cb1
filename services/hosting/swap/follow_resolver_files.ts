import { pause } from "../../../lib/async/pause.ts";
import { backOffMs, reasonOf } from "../../../os/mod.ts";
import type { ServerInstance } from "../instance.ts";

/** The parts of a hosted server that this needs. */
export interface Renewable {
  /** Whether the instance still serves, and no swap is under way. */
  isSettled(): boolean;
  /** Swaps the instance for one with the same code. */
  renew(): Promise<unknown>;
  log(text: string): void;
}

const CHECK_MS = 2000;
const RETRY = { firstMs: 10_000, lastMs: 600_000 };

/**
 * Swaps a server with the whole network when one of the resolver's files is replaced, until the instance has ended. Network managers
 * replace resolv.conf whenever the machine joins a network, and only a new process can be granted the new file.
 */
export async function followResolverFiles(instance: ServerInstance, server: Renewable): Promise<void> {
  const { replacedFile } = instance;
  if (!replacedFile) return;
  const ended = new AbortController();
  void instance.exited.then(() => ended.abort());
  for (let failures = 0; !ended.signal.aborted;) {
    await pause(failures === 0 ? CHECK_MS : backOffMs(RETRY, failures), ended.signal);
    const file = await replacedFile();
    if (file === undefined || !server.isSettled()) continue;
    server.log(`${file} was replaced, and only a new process can read it`);
    try {
      await server.renew();
      return;
    } catch (thrown) {
      failures++;
      instance.lastError = `it cannot read the new ${file} until it is restarted. ${reasonOf(thrown)}`;
    }
  }
}
