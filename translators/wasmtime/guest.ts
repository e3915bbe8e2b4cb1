import type { WasiOptions } from "../wasi/mod.ts";
import type { Left } from "./enter.ts";
import type { Pointer } from "./owned.ts";

/** A core module or a component, linked to the host's functions. */
export interface Guest {
  /** Instantiates it in the store of `context`, and does that much with it. */
  run(context: Pointer, options: WasiOptions, task: GuestTask): GuestEnd;
  close(): void;
}

/**
 * "start" calls the entry point. With `load`, that script is loaded instead. Only the built-in module js may get one, as its
 * exports are called unchecked.
 */
export type GuestTask = "instantiate" | "start" | { readonly load: string };

export interface GuestEnd {
  /** Absent if the guest returned. */
  readonly left?: Left;
  /** The exception with which the host ended the run, such as a WasiExit. */
  readonly stopped?: unknown;
  /** The size of its memory. A component does not show its memory to the host. */
  readonly memoryBytes?: number;
}
