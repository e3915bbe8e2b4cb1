/** The Worker's half of `WorkerThread`. In any other isolate these functions do nothing. */
import { DESCRIPTORS, HEAP_KIB, IS_KILLED, STEPS, type Supervision, THREAD_ID } from "./shared.ts";

let shared: Int32Array | undefined;

/** Call it at the top of a Worker's module, before setting `onmessage`. */
export function supervised(): void {
  addEventListener("message", (event) => {
    const { supervision } = (event as MessageEvent<Partial<Supervision>>).data;
    if (supervision !== undefined) event.stopImmediatePropagation();
    if (supervision === "measure") {
      const { heapTotal, external } = Deno.memoryUsage();
      Atomics.store(shared!, HEAP_KIB, Math.ceil((heapTotal + external) / 1024));
    } else if (supervision instanceof Int32Array) {
      shared = supervision;
      Atomics.store(shared, THREAD_ID, Number(Deno.readLinkSync("/proc/thread-self").split("/").at(-1)));
    }
    // The supervisor sets the flag and then reads the id. So it waits for this thread, or this thread does no work.
    killPoint();
  });
}

/**
 * Ends the Worker here if it was killed; no `catch` or `finally` runs. Long synchronous work must call it, because Deno's
 * `terminate()` waits for the event loop. The call also shows the supervisor that the Worker is not blocked.
 */
export function killPoint(): void {
  if (shared === undefined) return;
  shared[STEPS]++;
  if (Atomics.load(shared, IS_KILLED) === 0) return;
  self.close();
  // V8 stops the isolate at its next check for interrupts.
  for (;;);
}

/** Notes a descriptor that was opened through libc. Deno closes only its own when a Worker ends. */
export function fileOpened(fd: number): void {
  if (shared !== undefined) shared[DESCRIPTORS + (fd >> 5)] |= 1 << (fd & 31);
}

export function fileClosed(fd: number): void {
  if (shared !== undefined) shared[DESCRIPTORS + (fd >> 5)] &= ~(1 << (fd & 31));
}
