/** Separates an interpreter's code from its initial memory. Section numbers are those of the WebAssembly specification, 5.5. */
import { concatenate } from "../../lib/concatenate.ts";
import { isComponent, leb128, MODULE_HEAD, readLeb128, section, sectionsOf, vector } from "./binary.ts";

const Section = { IMPORT: 2, MEMORY: 5, EXPORT: 7, START: 8, CODE: 10, DATA: 11, DATA_COUNT: 12 } as const;
/** Of a component. */
const CORE_MODULE_SECTION = 1;
const Kind = { FUNCTION: 0, TABLE: 1, MEMORY: 2, GLOBAL: 3 } as const;
const Op = {
  IF: 0x04,
  END: 0x0b,
  RETURN: 0x0f,
  CALL: 0x10,
  LOCAL_GET: 0x20,
  I32_CONST: 0x41,
  I32_EQ: 0x46,
} as const;
const NO_RESULT = 0x40;
const PAGE_BYTES = 64 * 1024;
const MEMORY_BYTES_MAX = 128 * 1024 * 1024;
/** -9999 as a signed LEB128: DROP_HANDLES in translators/engine/guest/images/python_loader.py. */
const DROP_HANDLES = [0xf1, 0xb1, 0x7f];

export interface SplitInterpreter {
  /** It has no data, so a new instance leaves its memory as it finds it. */
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly memory: Uint8Array;
}

/** The binary has a form that neither the module js nor Python's interpreter has. */
class UnknownForm extends Error {}

/** Takes the module js, or the component of Python. Undefined for a binary that is made differently. */
export function splitInterpreter(wasm: Uint8Array): SplitInterpreter | undefined {
  const splitter = new Splitter();
  try {
    const code = isComponent(wasm)
      ? rewritten(wasm, (id, body) => id === CORE_MODULE_SECTION ? splitter.withoutData(body) : body)
      : splitter.withoutData(wasm);
    expect(splitter.memory !== undefined && (splitter.canDropHandles || !isComponent(wasm)));
    return { wasm: code as Uint8Array<ArrayBuffer>, memory: splitter.memory };
  } catch (thrown) {
    if (thrown instanceof UnknownForm) return undefined;
    throw thrown;
  }
}

/** Collects the data of core modules that share one memory. */
class Splitter {
  memory: Uint8Array | undefined;
  canDropHandles = false;

  withoutData(module: Uint8Array): Uint8Array {
    let imports: Uint8Array = Uint8Array.of(0);
    let exports = new Map<string, number>();
    return rewritten(module, (id, body) => {
      // A start function would run again in each instance, on top of the image.
      expect(id !== Section.START);
      if (id === Section.IMPORT) imports = body;
      if (id === Section.EXPORT) exports = exportedFunctions(new Reader(body));
      if (id === Section.MEMORY) this.#define(new Reader(body));
      if (id === Section.DATA) this.#fill(new Reader(body));
      if (id === Section.DATA || id === Section.DATA_COUNT) return Uint8Array.of(0);
      const isatty = exports.get("isatty");
      const reset = exports.get("__wasilibc_reset_preopens");
      if (id !== Section.CODE || isatty === undefined || reset === undefined) return body;
      const position = isatty - importedFunctionCount(new Reader(imports));
      // Other modules only pass the function on.
      if (position < 0) return body;
      this.canDropHandles = true;
      return withPrologue(new Reader(body), position, dropHandlesPrologue(reset));
    });
  }

  #define(reader: Reader): void {
    for (let count = reader.number(); count > 0; count--) {
      const bytes = reader.limits() * PAGE_BYTES;
      expect(this.memory === undefined && bytes <= MEMORY_BYTES_MAX);
      this.memory = new Uint8Array(bytes);
    }
  }

  #fill(reader: Reader): void {
    for (let count = reader.number(); count > 0; count--) {
      // Only active segments of the first memory, at constant offsets.
      expect(reader.number() === 0 && reader.number() === Op.I32_CONST);
      const offset = reader.number();
      expect(reader.number() === Op.END);
      const bytes = reader.vector();
      expect(this.memory !== undefined && offset + bytes.length <= this.memory.length);
      this.memory.set(bytes, offset);
    }
  }
}

/**
 * The C library keeps handles of streams and folders in its memory, and they mean nothing to another instance. It has a function
 * that drops them, but Python has no way to call that. So `isatty` gets this prologue, for a descriptor that cannot exist:
 * `if (fd == DROP_HANDLES) { __wasilibc_reset_preopens(); return 1; }`
 */
function dropHandlesPrologue(reset: number): number[] {
  const test = [Op.LOCAL_GET, 0, Op.I32_CONST, ...DROP_HANDLES, Op.I32_EQ];
  return [...test, Op.IF, NO_RESULT, Op.CALL, ...leb128(reset), Op.I32_CONST, 1, Op.RETURN, Op.END];
}

/** The code section, with instructions in front of those of one function. */
function withPrologue(code: Reader, position: number, prologue: readonly number[]): Uint8Array {
  expect(position < code.number());
  for (let i = 0; i < position; i++) code.vector();
  const before = code.bytes.subarray(0, code.at);
  const body = new Reader(code.vector());
  // Each group of locals is a count and a type.
  for (let numbers = 2 * body.number(); numbers > 0; numbers--) body.number();
  const changed = vector(body.bytes.subarray(0, body.at), prologue, body.bytes.subarray(body.at));
  return concatenate([before, changed, code.bytes.subarray(code.at)]);
}

function exportedFunctions(reader: Reader): Map<string, number> {
  const indexes = new Map<string, number>();
  const decoder = new TextDecoder();
  for (let count = reader.number(); count > 0; count--) {
    const name = decoder.decode(reader.vector());
    const kind = reader.number();
    const index = reader.number();
    if (kind === Kind.FUNCTION) indexes.set(name, index);
  }
  return indexes;
}

function importedFunctionCount(reader: Reader): number {
  let functions = 0;
  for (let count = reader.number(); count > 0; count--) {
    reader.vector(); // The module's name.
    reader.vector(); // The import's name.
    const kind = reader.number();
    if (kind === Kind.FUNCTION) functions++;
    if (kind !== Kind.MEMORY) reader.number(); // A type, or a tag's attribute.
    if (kind === Kind.TABLE || kind === Kind.MEMORY) reader.limits();
    if (kind >= Kind.GLOBAL) reader.number(); // Its mutability, or a tag's type.
  }
  return functions;
}

function rewritten(wasm: Uint8Array, change: (id: number, body: Uint8Array) => Uint8Array): Uint8Array {
  const sections = sectionsOf(wasm).map(({ id, body }) => section(id, change(id, body)));
  return concatenate([wasm.subarray(0, MODULE_HEAD.length), ...sections]);
}

/** Reads the body of a section, and never beyond its end. */
class Reader {
  at = 0;

  constructor(readonly bytes: Uint8Array) {}

  number(): number {
    const [value, end] = readLeb128(this.bytes, this.at);
    expect(end <= this.bytes.length);
    this.at = end;
    return value;
  }

  vector(): Uint8Array {
    const length = this.number();
    expect(this.at + length <= this.bytes.length);
    return this.bytes.subarray(this.at, this.at += length);
  }

  /** Returns the minimum. */
  limits(): number {
    const flags = this.number();
    expect(flags <= 1);
    const minimum = this.number();
    if (flags === 1) this.number();
    return minimum;
  }
}

function expect(isSo: boolean): asserts isSo {
  if (!isSo) throw new UnknownForm();
}
