import {
  type ComponentProcess,
  type HostFunction,
  INTERFACE_OF_RESOURCE,
  interfaceOf,
  INTERFACES,
  type Resource,
  RESOURCES,
  WasiError,
  WasiMisuse,
} from "../../wasi/preview2/mod.ts";
import { created, refuse } from "../module.ts";
import { Owned } from "../owned.ts";
import type { Native } from "../symbols.ts";
import { type Component, nameArguments } from "./component.ts";
import { encode, ValueReader, valuesAt, wrongType } from "./values.ts";

/** wasmtime_component_func_callback_t: data, context, type, arguments and their count, results and their count. */
const FUNCTION = {
  parameters: ["pointer", "pointer", "pointer", "u64", "u64", "u64", "u64"],
  result: "pointer",
} as const;
/** wasmtime_component_resource_destructor_t: data, context, the resource's id. */
const DESTRUCTOR = { parameters: ["pointer", "pointer", "u32"], result: "pointer" } as const;
const LEAVE = new TextEncoder().encode("the host ended the run\0");

/**
 * The functions that components import, as `Host` has them for core modules. Wasmtime's own WASI 0.2 is not used: it reads
 * the real clock, cannot stream the input from a callback, and sleeps where no deadline reaches it.
 */
export class ComponentHost {
  /** Of the run that is under way. */
  process: ComponentProcess | undefined;
  /** The exception that ended the run from within a host call. */
  stopped: unknown;
  readonly #functions = new Map<HostFunction, Deno.UnsafeCallback<typeof FUNCTION>>();
  readonly #destructors = new Map<Resource, Deno.UnsafeCallback<typeof DESTRUCTOR>>();

  constructor(readonly native: Native) {}

  /** A linker with each interface in the version that the component imports. Any other function traps when it is called. */
  newLinker(component: Component): Owned {
    const { native } = this;
    const linker = new Owned(
      "linker",
      native.wasmtime_component_linker_new(component.engine),
      native.wasmtime_component_linker_delete,
    );
    try {
      native.wasmtime_component_linker_allow_shadowing(linker.ptr(), true);
      for (const name of component.names("import")) this.#define(linker, name);
      refuse(
        native,
        native.wasmtime_component_linker_define_unknown_imports_as_traps(linker.ptr(), component.ptr()),
      );
      return linker;
    } catch (thrown) {
      linker.close();
      throw thrown;
    }
  }

  close(): void {
    for (const callbacks of [this.#functions, this.#destructors]) {
      for (const callback of callbacks.values()) callback.close();
      callbacks.clear();
    }
  }

  #define(linker: Owned, imported: string): void {
    const { native } = this;
    const name = interfaceOf(imported);
    if (name === undefined || !Object.hasOwn(INTERFACES, name)) return;
    const own = (pointer: Deno.PointerValue) =>
      new Owned("linker instance", pointer, native.wasmtime_component_linker_instance_delete);
    using root = own(native.wasmtime_component_linker_root(linker.ptr()));
    const addInstance = native.wasmtime_component_linker_instance_add_instance;
    using instance = own(created(native, (out) => addInstance(root.ptr(), ...nameArguments(imported), out)));
    for (const resource of RESOURCES) {
      if (INTERFACE_OF_RESOURCE[resource] === name) this.#defineResource(instance, resource);
    }
    const add = native.wasmtime_component_linker_instance_add_func;
    for (const [key, call] of Object.entries(INTERFACES[name])) {
      const { pointer } = this.#functions.getOrInsertComputed(call, () => this.#newFunction(call));
      refuse(native, add(instance.ptr(), ...nameArguments(key), pointer, null, null));
    }
  }

  #defineResource(instance: Owned, resource: Resource): void {
    const { native } = this;
    using type = new Owned(
      "resource type",
      native.wasmtime_component_resource_type_new_host(RESOURCES.indexOf(resource)),
      native.wasmtime_component_resource_type_delete,
    );
    const { pointer } = this.#destructors.getOrInsertComputed(resource, () => this.#newDestructor(resource));
    const add = native.wasmtime_component_linker_instance_add_resource;
    refuse(native, add(instance.ptr(), ...nameArguments(resource), type.ptr(), pointer, null, null));
  }

  #newDestructor(resource: Resource): Deno.UnsafeCallback<typeof DESTRUCTOR> {
    return new Deno.UnsafeCallback(DESTRUCTOR, (_data, _context, id) => {
      try {
        this.process?.drop(resource, id);
        return null;
      } catch (thrown) {
        return this.#stop(thrown);
      }
    });
  }

  #newFunction(call: HostFunction): Deno.UnsafeCallback<typeof FUNCTION> {
    const { native } = this;
    return new Deno.UnsafeCallback(FUNCTION, (_data, context, _type, args, count, results, resultCount) => {
      try {
        const reader = new ValueReader(native, context!, valuesAt(args, count));
        reader.endBorrows();
        const result = call(this.process!, reader);
        if (resultCount !== (result === undefined ? 0n : 1n)) throw wrongType();
        if (result !== undefined) new Uint8Array(valuesAt(results, 1n)).set(encode(native, context!, result));
        return null;
      } catch (thrown) {
        return this.#stop(thrown);
      }
    });
  }

  /** No exception may pass through native code. The guest may have caused it, as by a wrong handle. */
  #stop(thrown: unknown): Deno.PointerValue {
    this.stopped = thrown instanceof WasiError ? new WasiMisuse(thrown.message) : thrown;
    return this.native.wasmtime_error_new(LEAVE);
  }
}
