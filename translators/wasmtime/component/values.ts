/**
 * Converts between JavaScript and `wasmtime_component_val_t` (wasmtime/component/val.h): kind[1] pad[7] payload[24].
 * A string or list has the payload size[8] data[8], a result is_ok[1] pad[7] value[8], and a variant name[16] value[8].
 * An option is a pointer to its value, and flags are a vector of names.
 */
import { type CallArguments, pathIn, RESOURCES, type Value, WasiMisuse } from "../../wasi/preview2/mod.ts";
import { created } from "../module.ts";
import { Owned, type Pointer } from "../owned.ts";
import type { Native } from "../symbols.ts";
import { VEC_BYTES } from "../vector.ts";

export const VALUE_BYTES = 32;
const PAYLOAD = 8;
/** A field of a record is its name and its value. */
const FIELD_BYTES = VEC_BYTES + VALUE_BYTES;
const Kind = {
  BOOL: 0,
  U8: 2,
  U32: 6,
  U64: 8,
  STRING: 12,
  LIST: 13,
  RECORD: 14,
  TUPLE: 15,
  VARIANT: 16,
  ENUM: 17,
  OPTION: 18,
  RESULT: 19,
  FLAGS: 20,
  RESOURCE: 21,
} as const;
const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

/** The memory of `count` values. It is valid until the host call returns. */
export function valuesAt(address: bigint, count: bigint): ArrayBuffer {
  if (count === 0n) return new ArrayBuffer(0);
  return Deno.UnsafePointerView.getArrayBuffer(
    Deno.UnsafePointer.create(address)!,
    Number(count) * VALUE_BYTES,
  );
}

/** The items of the vector at an offset. They are valid until the host call returns. */
function itemsAt(view: DataView, at: number, itemBytes = 1): ArrayBuffer {
  const count = Number(view.getBigUint64(at, true));
  if (count === 0) return new ArrayBuffer(0);
  const items = Deno.UnsafePointer.create(view.getBigUint64(at + 8, true))!;
  return Deno.UnsafePointerView.getArrayBuffer(items, count * itemBytes);
}

/** Reads an array of values. No payload is taken for a pointer before its kind has been checked. */
export class ValueReader implements CallArguments {
  readonly #view: DataView;
  readonly #ids: number[] = [];

  constructor(readonly native: Native, readonly context: Pointer, values: ArrayBuffer) {
    this.#view = new DataView(values);
  }

  u8(index: number): number {
    return this.#view.getUint8(this.#payload(index, Kind.U8));
  }

  u64(index: number): bigint {
    return this.#view.getBigUint64(this.#payload(index, Kind.U64), true);
  }

  isOk(index: number): boolean {
    return this.#view.getUint8(this.#payload(index, Kind.RESULT)) !== 0;
  }

  bytes(index: number): Uint8Array {
    const list = this.#list(index);
    const bytes = new Uint8Array(list.#length);
    for (let i = 0; i < bytes.length; i++) bytes[i] = list.u8(i);
    return bytes;
  }

  path(index: number, bytesMax?: number): string {
    return pathIn(new Uint8Array(itemsAt(this.#view, this.#payload(index, Kind.STRING))), bytesMax);
  }

  flags(index: number): string[] {
    const names = new DataView(itemsAt(this.#view, this.#payload(index, Kind.FLAGS), VEC_BYTES));
    return Array.from(
      { length: names.byteLength / VEC_BYTES },
      (_, i) => DECODER.decode(itemsAt(names, i * VEC_BYTES)),
    );
  }

  newTimestamp(index: number): ReturnType<CallArguments["newTimestamp"]> {
    const at = this.#payload(index, Kind.VARIANT);
    const address = this.#view.getBigUint64(at + VEC_BYTES, true);
    if (address === 0n) return DECODER.decode(itemsAt(this.#view, at)) === "now" ? "now" : undefined;
    const datetime = new ValueReader(this.native, this.context, valuesAt(address, 1n));
    return { sec: Number(datetime.#field(0).u64(0)), nsec: datetime.#field(1).#u32(0) };
  }

  /** A field of the record that is the first value. */
  #field(position: number): ValueReader {
    const fields = itemsAt(this.#view, this.#payload(0, Kind.RECORD), FIELD_BYTES);
    const start = position * FIELD_BYTES + VEC_BYTES;
    return new ValueReader(this.native, this.context, fields.slice(start, start + VALUE_BYTES));
  }

  #u32(index: number): number {
    return this.#view.getUint32(this.#payload(index, Kind.U32), true);
  }

  id(index: number): number {
    return this.#ids[index] ??= this.#takeResource(index);
  }

  /** Reading a resource ends its borrow. Wasmtime traps if one is left when the call returns. */
  endBorrows(): void {
    for (let i = 0; i < this.#length; i++) {
      if (this.#view.getUint8(i * VALUE_BYTES) === Kind.RESOURCE) this.id(i);
    }
  }

  #takeResource(index: number): number {
    const { native, context } = this;
    const any = Deno.UnsafePointer.create(this.#view.getBigUint64(this.#payload(index, Kind.RESOURCE), true));
    using resource = hostResource(
      native,
      created(native, (out) => native.wasmtime_component_resource_any_to_host(context, any, out)),
    );
    return native.wasmtime_component_resource_host_rep(resource.ptr());
  }

  ids(index: number): number[] {
    const list = this.#list(index);
    return Array.from({ length: list.#length }, (_, i) => list.id(i));
  }

  get #length(): number {
    return this.#view.byteLength / VALUE_BYTES;
  }

  #list(index: number): ValueReader {
    const values = itemsAt(this.#view, this.#payload(index, Kind.LIST), VALUE_BYTES);
    return new ValueReader(this.native, this.context, values);
  }

  #payload(index: number, kind: number): number {
    if (index >= this.#length || this.#view.getUint8(index * VALUE_BYTES) !== kind) throw wrongType();
    return index * VALUE_BYTES + PAYLOAD;
  }
}

export function wrongType(): WasiMisuse {
  return new WasiMisuse("it declares a function with another type than WASI 0.2 does");
}

/** The bytes of a value. They own native memory, so they must be passed on to wasmtime, once. */
export function encode(native: Native, context: Pointer, value: Value): Uint8Array<ArrayBuffer> {
  const buffer = new ArrayBuffer(VALUE_BYTES);
  const bytes = new Uint8Array(buffer);
  bytes[0] = writePayload(native, context, value, new Uint8Array(buffer, PAYLOAD));
  return bytes;
}

/** Returns the value's kind. */
function writePayload(
  native: Native,
  context: Pointer,
  value: Value,
  payload: Uint8Array<ArrayBuffer>,
): number {
  const words = new BigUint64Array(payload.buffer, payload.byteOffset);
  switch (typeof value) {
    case "boolean":
      words[0] = BigInt(value);
      return Kind.BOOL;
    case "number":
      words[0] = BigInt(value);
      return Kind.U32;
    case "bigint":
      words[0] = value;
      return Kind.U64;
    case "string":
      writeText(native, value, payload);
      return Kind.STRING;
  }
  if (value === null) return Kind.OPTION;
  if (value instanceof Uint8Array) {
    native.wasmtime_component_vallist_new(payload, BigInt(value.length), encodeBytes(value));
    return Kind.LIST;
  }
  if (Array.isArray(value)) {
    native.wasmtime_component_vallist_new(payload, BigInt(value.length), encodeAll(native, context, value));
    return Kind.LIST;
  }
  if ("tuple" in value) {
    const { tuple } = value;
    native.wasmtime_component_valtuple_new(payload, BigInt(tuple.length), encodeAll(native, context, tuple));
    return Kind.TUPLE;
  }
  if ("record" in value) {
    const entries = Object.entries(value.record);
    const fields = new Uint8Array(entries.length * FIELD_BYTES);
    for (const [i, [name, field]] of entries.entries()) {
      writeText(native, name, fields.subarray(i * FIELD_BYTES));
      fields.set(encode(native, context, field), i * FIELD_BYTES + VEC_BYTES);
    }
    native.wasmtime_component_valrecord_new(payload, BigInt(entries.length), fields);
    return Kind.RECORD;
  }
  if ("some" in value) {
    words[0] = boxed(native, context, value.some);
    return Kind.OPTION;
  }
  if ("flags" in value) {
    const names = new Uint8Array(new ArrayBuffer(value.flags.length * VEC_BYTES));
    value.flags.forEach((name, i) => writeText(native, name, names.subarray(i * VEC_BYTES)));
    native.wasmtime_component_valflags_new(payload, BigInt(value.flags.length), names);
    return Kind.FLAGS;
  }
  if ("variant" in value) {
    writeText(native, value.variant, payload);
    words[2] = boxed(native, context, value.value);
    return Kind.VARIANT;
  }
  if ("enum" in value) {
    writeText(native, value.enum, payload);
    return Kind.ENUM;
  }
  if ("isOk" in value) {
    words[0] = BigInt(value.isOk);
    words[1] = boxed(native, context, value.value);
    return Kind.RESULT;
  }
  const type = RESOURCES.indexOf(value.resource);
  using resource = hostResource(native, native.wasmtime_component_resource_host_new(true, value.id, type));
  const any = created(
    native,
    (out) => native.wasmtime_component_resource_host_to_any(context, resource.ptr(), out),
  );
  words[0] = Deno.UnsafePointer.value(any);
  return Kind.RESOURCE;
}

/** The address of a copy in native memory, or 0 for no value. */
function boxed(native: Native, context: Pointer, value: Value | undefined): bigint {
  if (value === undefined) return 0n;
  return Deno.UnsafePointer.value(native.wasmtime_component_val_new(encode(native, context, value)));
}

function encodeAll(native: Native, context: Pointer, values: readonly Value[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(values.length * VALUE_BYTES);
  values.forEach((value, i) => all.set(encode(native, context, value), i * VALUE_BYTES));
  return all;
}

/** The C API has no other form for a `list<u8>` than a whole value for each byte. */
function encodeBytes(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(bytes.length * VALUE_BYTES);
  for (let i = 0; i < bytes.length; i++) {
    all[i * VALUE_BYTES] = Kind.U8;
    all[i * VALUE_BYTES + PAYLOAD] = bytes[i];
  }
  return all;
}

function writeText(native: Native, text: string, vec: Uint8Array<ArrayBuffer>): void {
  const bytes = ENCODER.encode(text);
  native.wasm_byte_vec_new(vec, BigInt(bytes.length), bytes);
}

function hostResource(native: Native, pointer: Deno.PointerValue): Owned {
  return new Owned("resource", pointer, native.wasmtime_component_resource_host_delete);
}
