import { Slots } from "../../../lib/async/slots.ts";
import { Watchdog } from "./watchdog.ts";

/**
 * Deno runs asynchronous file calls on a pool of 32 threads, and a call on a share that hangs keeps its thread. Without
 * a limit, one such vault would soon stop all other vaults, and the rest of the node too.
 */
const CALLS_MAX = 4;

const gates = new Map<string, DiskGate>();

/** Every call on the folder of a vault passes its gate. */
export class DiskGate {
  readonly watchdog: Watchdog = new Watchdog();
  readonly #slots = new Slots(CALLS_MAX);

  static of(root: string): DiskGate {
    return gates.getOrInsertComputed(root, () => new DiskGate());
  }

  /** `calls` must make one file call at a time, and must not pass the gate again. */
  async run<T>(calls: () => Promise<T>): Promise<T> {
    const release = await this.#slots.take();
    try {
      return await this.watchdog.watch(calls());
    } finally {
      release();
    }
  }
}
