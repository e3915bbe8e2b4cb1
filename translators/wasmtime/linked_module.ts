import { type WasiOptions, WasiProcess } from "../wasi/mod.ts";
import { enter, type Left } from "./enter.ts";
import type { Guest, GuestEnd, GuestTask } from "./guest.ts";
import type { Host } from "./host.ts";
import { created } from "./module.ts";
import { Owned, type Pointer } from "./owned.ts";
import type { Native } from "./symbols.ts";

const START = new TextEncoder().encode("_start");
/** Of translators/gallery/js/js.c. */
const SCRIPT_BUFFER = new TextEncoder().encode("script_buffer");
const LOAD_SCRIPT = new TextEncoder().encode("load_script");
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
  /** sizeof(wasmtime_val_raw_t): room for one argument or result. */
  readonly #values = new Uint8Array(16);

  constructor(readonly native: Native, readonly host: Host, linker: Pointer, module: Pointer) {
    this.#linked = new Owned(
      "linked module",
      created(native, (out) => native.wasmtime_linker_instantiate_pre(linker, module, out)),
      native.wasmtime_instance_pre_delete,
    );
  }

  run(context: Pointer, options: WasiOptions, task: GuestTask): GuestEnd {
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
      if (task === "start") left = this.#call(context, START);
      else if (task !== "instantiate") left = this.#load(context, task.load);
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

  #load(context: Pointer, script: string): Left | undefined {
    const { memory } = this.host;
    this.#findExport(context, MEMORY, Kind.MEMORY);
    memory.use(this.#extern);
    const code = new TextEncoder().encode(script);
    const value = new Uint32Array(this.#values.buffer);
    value[0] = code.length;
    const left = this.#call(context, SCRIPT_BUFFER);
    if (left !== undefined) return left;
    memory.bytes.set(code, value[0]);
    return this.#call(context, LOAD_SCRIPT);
  }

  #call(context: Pointer, name: Uint8Array<ArrayBuffer>): Left | undefined {
    const { native } = this;
    // The compiler has seen that it is there, and its type.
    if (!this.#findExport(context, name, Kind.FUNCTION)) {
      return { message: `The module exports no function ${new TextDecoder().decode(name)}` };
    }
    return enter(
      native,
      (trap) => native.wasmtime_func_call_unchecked(context, this.#func, this.#values, 1n, trap),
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
