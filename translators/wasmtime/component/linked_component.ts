import { type ComponentOptions, ComponentProcess } from "../../wasi/preview2/mod.ts";
import { WasiExit } from "../../wasi/mod.ts";
import { enter, type Left } from "../enter.ts";
import type { Guest, GuestEnd, GuestTask } from "../guest.ts";
import type { Owned, Pointer } from "../owned.ts";
import type { Component } from "./component.ts";
import type { ComponentHost } from "./host.ts";
import { VALUE_BYTES, ValueReader } from "./values.ts";

/** sizeof(wasmtime_component_instance_t) */
const INSTANCE_BYTES = 16;
/** sizeof(wasmtime_component_func_t) */
const FUNCTION_BYTES = 32;

/** A WASI 0.2 command that is ready to run. It owns its component. */
export class LinkedComponent implements Guest {
  readonly #linker: Owned;
  readonly #run: Owned;

  constructor(readonly host: ComponentHost, readonly component: Component) {
    this.#linker = host.newLinker(component);
    // The compiler has seen that it is there.
    this.#run = component.findRun()!;
  }

  run(context: Pointer, options: ComponentOptions, task: GuestTask): GuestEnd {
    const { host, component } = this;
    const { native } = host;
    host.process = new ComponentProcess(options);
    host.stopped = undefined;
    try {
      const instance = new Uint8Array(INSTANCE_BYTES);
      let left = enter(
        native,
        () =>
          native.wasmtime_component_linker_instantiate(
            this.#linker.ptr(),
            context,
            component.ptr(),
            instance,
          ),
      );
      if (left === undefined && task === "start") left = this.#callRun(context, instance);
      return { left, stopped: host.stopped };
    } finally {
      host.process.files.descriptors.closeAll();
      host.process = undefined;
    }
  }

  close(): void {
    this.#run.close();
    this.#linker.close();
    this.component.close();
  }

  #callRun(context: Pointer, instance: Uint8Array<ArrayBuffer>): Left | undefined {
    const { native } = this.host;
    const run = new Uint8Array(new ArrayBuffer(FUNCTION_BYTES));
    if (!native.wasmtime_component_instance_get_func(instance, context, this.#run.ptr(), run)) {
      return { message: "The component's export run is not a function" };
    }
    const result = new Uint8Array(new ArrayBuffer(VALUE_BYTES));
    try {
      const left = enter(
        native,
        () => native.wasmtime_component_func_call(run, context, null, 0n, result, 1n),
      );
      if (left === undefined && !new ValueReader(native, context, result.buffer).isOk(0)) {
        this.host.stopped = new WasiExit(1);
      }
      // The component has started, so any error counts as a trap.
      return left && { code: "other", ...left };
    } finally {
      native.wasmtime_component_val_delete(result);
    }
  }
}
