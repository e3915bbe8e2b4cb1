import { interfaceOf } from "../../wasi/preview2/mod.ts";
import { created, refuse } from "../module.ts";
import { Owned, type Pointer } from "../owned.ts";
import type { Native } from "../symbols.ts";
import { takeBytes, VEC_BYTES } from "../vector.ts";

/** A compiled WebAssembly component. */
export class Component extends Owned {
  private constructor(readonly native: Native, readonly engine: Pointer, pointer: Deno.PointerValue) {
    super("component", pointer, native.wasmtime_component_delete);
  }

  /** This cannot be interrupted. */
  static compile(native: Native, engine: Pointer, wasm: Uint8Array<ArrayBuffer>): Component {
    const length = BigInt(wasm.length);
    return new Component(
      native,
      engine,
      created(native, (out) => native.wasmtime_component_new(engine, wasm, length, out)),
    );
  }

  static deserialize(native: Native, engine: Pointer, code: Uint8Array<ArrayBuffer>): Component {
    const length = BigInt(code.length);
    const pointer = created(
      native,
      (out) => native.wasmtime_component_deserialize(engine, code, length, out),
    );
    return new Component(native, engine, pointer);
  }

  serialize(): Uint8Array<ArrayBuffer> {
    const vec = new Uint8Array(VEC_BYTES);
    refuse(this.native, this.native.wasmtime_component_serialize(this.ptr(), vec));
    return takeBytes(this.native, vec, Infinity);
  }

  /** Why it cannot run as a WASI 0.2 command, if it cannot. */
  findProblem(): string | undefined {
    const foreign = this.names("import").find((name) => interfaceOf(name) === undefined);
    if (foreign !== undefined) {
      return `The component imports ${foreign.slice(0, 200)}, and a translator can import only WASI 0.2`;
    }
    using run = this.findRun();
    if (!run) {
      return "The component does not export wasi:cli/run 0.2: build it for the world wasi:cli/command";
    }
  }

  /** The index of the function `run` of `wasi:cli/run`. */
  findRun(): Owned | undefined {
    const name = this.names("export").find((name) => interfaceOf(name) === "wasi:cli/run");
    using instance = name === undefined ? undefined : this.#findExport(null, name);
    return instance && this.#findExport(instance.ptr(), "run");
  }

  names(side: "import" | "export"): string[] {
    const { native, engine } = this;
    using type = new Owned(
      "type",
      native.wasmtime_component_type(this.ptr()),
      native.wasmtime_component_type_delete,
    );
    const nth = native[`wasmtime_component_type_${side}_nth`];
    const name = new BigUint64Array(1);
    const length = new BigUint64Array(1);
    const item = new BigUint64Array(1);
    const names: string[] = [];
    while (nth(type.ptr(), engine, BigInt(names.length), name, length, item)) {
      const bytes = Deno.UnsafePointerView.getArrayBuffer(
        Deno.UnsafePointer.create(name[0])!,
        Number(length[0]),
      );
      names.push(new TextDecoder().decode(bytes));
      native.wasmtime_component_extern_delete(Deno.UnsafePointer.create(item[0]));
    }
    return names;
  }

  #findExport(parent: Deno.PointerValue, name: string): Owned | undefined {
    const index = this.native.wasmtime_component_get_export_index(this.ptr(), parent, ...nameArguments(name));
    return index ? new Owned("export", index, this.native.wasmtime_component_export_index_delete) : undefined;
  }
}

/** `const char *name, size_t name_len` */
export function nameArguments(name: string): [Uint8Array<ArrayBuffer>, bigint] {
  const bytes = new TextEncoder().encode(name);
  return [bytes, BigInt(bytes.length)];
}
