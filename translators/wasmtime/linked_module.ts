import { type WasiOptions, WasiProcess } from "../wasi/mod.ts";
import { enter, type Left } from "./enter.ts";
import type { Guest, GuestEnd } from "./guest.ts";
import type { Host } from "./host.ts";
import { created } from "./module.ts";
import { Owned, type Pointer } from "./owned.ts";
import type { Native } from "./symbols.ts";

const START = new TextEncoder().encode("_start");
const MEMORY = new TextEncoder().encode("memory");
/** wasmtime_extern_kind_t */
const Kind = { FUNCTION: 0, MEMORY: 3 } as const;

/** A WASI preview 1 command that is ready to run. */
export class LinkedModule implements Guest {
  readonly #linked: Owned;
  /** sizeof(wasmtime_instance_t) */
  readonly #instance = new Uint8Array(16);
  /** sizeof(wasmtime_extern_t), a wasmtime_func_t in it begins at 8. */
  readonly #extern = new Uint8Array(32);
  readonly #func = this.#extern.subarray(8, 24);
  /** sizeof(wasmtime_val_raw_t): `_start` takes and gives nothing. */
  readonly #values = new Uint8Array(16);

  constructor(readonly native: Native, readonly host: Host, linker: Pointer, module: Pointer) {
    this.#linked = new Owned(
      "linked module",
      created(native, (out) => native.wasmtime_linker_instantiate_pre(linker, module, out)),
      native.wasmtime_instance_pre_delete,
    );
  }

  run(context: Pointer, options: WasiOptions, isLoadOnly: boolean): GuestEnd {
    const { native, host } = this;
    using process = new WasiProcess(options);
    host.begin(process, context);
    try {
      let left = enter(
        native,
        (trap) => native.wasmtime_instance_pre_instantiate(this.#linked.ptr(), context, this.#instance, trap),
      );
      // Without an instance there is nothing to ask: an instance of no store ends the process.
      if (left !== undefined) return { left, stopped: host.stopped };
      if (!isLoadOnly) left = this.#start(context);
      const memoryBytes = this.#findExport(context, MEMORY, Kind.MEMORY)
        ? host.memory.sizeOf(this.#extern)
        : 0;
      return { left, stopped: host.stopped, memoryBytes };
    } finally {
      host.end();
    }
  }

  close(): void {
    this.#linked.close();
  }

  #start(context: Pointer): Left | undefined {
    const { native } = this;
    // The compiler has seen that it is there, and its type.
    if (!this.#findExport(context, START, Kind.FUNCTION)) {
      return { message: "The module exports no function _start" };
    }
    return enter(
      native,
      (trap) => native.wasmtime_func_call_unchecked(context, this.#func, this.#values, 0n, trap),
    );
  }

  /** Leaves the export in `#extern`. */
  #findExport(context: Pointer, name: Uint8Array<ArrayBuffer>, kind: number): boolean {
    return this.native.wasmtime_instance_export_get(
      context,
      this.#instance,
      name,
      BigInt(name.length),
      this.#extern,
    ) &&
      this.#extern[0] === kind;
  }
}
