import { exists } from "../os/mod.ts";

const DEVICE = "/dev/watchdog";

/** The hardware watchdog, if there is one. It resets the machine when the kernel or the first process hangs. */
export class Watchdog {
  #device: Deno.FsFile | undefined;

  /** The first call that finds the device starts it. */
  feed(): void {
    if (this.#device === undefined && exists(DEVICE)) this.#device = Deno.openSync(DEVICE, { write: true });
    this.#device?.writeSync(new Uint8Array(1));
  }
}
