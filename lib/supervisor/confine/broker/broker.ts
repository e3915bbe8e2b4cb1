import { c, POLLIN } from "../../../../os/libc/mod.ts";
import { startWorker } from "../../../../os/mod.ts";
import { readable } from "../../../io/readable.ts";

/** The calls that the broker may make for one server. */
export interface Mandate {
  /** The descriptor on which seccomp hands over the server's calls. */
  readonly listener: number;
  /** Without symlinks. */
  readonly writable: readonly string[];
  readonly connect: readonly string[];
  readonly listen: readonly string[];
  /** Any address, also by UDP. */
  readonly network: boolean;
  /** For each of `connect`, the addresses that earlier Workers have found. The server may have cached them. */
  readonly known?: readonly (readonly string[])[];
}

/**
 * Makes the calls of `BROKERED` for a server, where its grants allow them, until it has ended. A Worker does that while there are
 * calls, so a slow disk or host stalls only this server. If the Worker fails, the server's calls fail with ENOSYS from then on.
 */
export async function runBroker(name: string, mandate: Mandate): Promise<void> {
  let known: Mandate["known"];
  try {
    while (await readable(mandate.listener) & POLLIN) {
      const worker = startWorker(import.meta.resolve("./worker.ts"), `broker of ${name}`);
      const idle = Promise.withResolvers<MessageEvent<Mandate["known"]>>();
      worker.onmessage = idle.resolve;
      worker.onerror = (event) => {
        event.preventDefault();
        idle.reject(new Error(event.message));
      };
      worker.postMessage({ ...mandate, known });
      known = (await idle.promise.finally(() => worker.terminate())).data;
    }
  } finally {
    c.close(mandate.listener);
  }
}
