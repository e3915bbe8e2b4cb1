/**
 * A process that compiles one module and ends. A compilation cannot be interrupted or limited in memory
 * inside the node. This process is confined, can be killed, has CPU and memory limits, and runs at low priority.
 *
 * `deno run compile_process.ts ORDER`: a CompileOrder as JSON. It writes the file and prints a CompileAnswer.
 */
import { createHash } from "node:crypto";
import { gunzipSync } from "node:zlib";
import { c } from "../../../os/libc/mod.ts";
import { Errno, errnoOf, reasonOf } from "../../../os/mod.ts";
import { type Compiled, compiledHead, withMemory } from "../protocol/compiled_file.ts";
import {
  compileModule,
  Component,
  findProblem,
  type Native,
  newEngine,
  openLibrary,
  type Owned,
  serializeModule,
  type Settings,
} from "../../wasmtime/mod.ts";
import {
  findPassedComponent,
  findUnboundedBuiltin,
  isComponent,
  isCoreModule,
  isPythonModule,
  pythonPartsOf,
  splitInterpreter,
} from "../../script/mod.ts";

export interface CompileOrder extends Settings {
  library: string;
  /** Of the .wasm, or of the interpreter in a Python module: sha256 in hex. */
  hash: string;
  /** With a length, it comes by standard input. */
  module: { path: string } | { length: number };
  bytesMax: number;
  /** Of the compiled module. */
  codeBytesMax: number;
  /** An empty file. */
  into: string;
  cpuSeconds: number;
  dataBytes: number;
}

/** The first line printed, once only the module itself can cause a failure. */
export const COMPILING = "compiling";

export type CompileAnswer =
  | { kind: "compiled"; bytes: number }
  | {
    kind: "oversized" | "changed" | "unreadable" | "unwritable" | "disk full" | "invalid" | "no entry";
    message: string;
  };

const RLIMIT_CPU = 0;
const RLIMIT_DATA = 2;
const RLIMIT_CORE = 4;
const NICE = 10;
const INTERPRETER_BYTES_MAX = 128 * 1024 * 1024;

if (import.meta.main && Deno.args.length > 0) {
  console.log(JSON.stringify(await compile(JSON.parse(Deno.args[0]))));
}

async function compile(order: CompileOrder): Promise<CompileAnswer> {
  limitMyself(order);
  const wasm = await readModule(order);
  if (!(wasm instanceof Uint8Array)) return wasm;
  const interpreter = isPythonModule(wasm) ? pythonPartsOf(wasm).interpreter : undefined;
  const digest = createHash("sha256").update(interpreter ?? wasm).digest("hex");
  if (digest !== order.hash) {
    return {
      kind: "changed",
      message: `The module has the sha256 ${digest} instead of ${order.hash}`,
    };
  }
  // Wasmtime would also accept the text format, and an empty file as an empty module.
  if (!isCoreModule(wasm) && !isComponent(wasm)) {
    const first = [...wasm.subarray(0, 8)].map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
    return {
      kind: "invalid",
      message: `The file is not a WebAssembly module: ${first ? `it begins with ${first}` : "it is empty"}`,
    };
  }
  const native = openLibrary(order.library).symbols;
  using engine = newEngine(native, order, 1);
  let compiled;
  // Any crash from here on is the module's fault.
  console.log(COMPILING);
  try {
    const binary = interpreter
      ? new Uint8Array(gunzipSync(interpreter, { maxOutputLength: INTERPRETER_BYTES_MAX }))
      : wasm;
    compiled = (order.mapped ? compileInterpreter : compileCommand)(native, engine, binary);
  } catch (error) {
    if (interpreter && (error as { code?: string }).code === "ERR_BUFFER_TOO_LARGE") {
      return {
        kind: "oversized",
        message:
          `The module's Python interpreter unpacks from ${interpreter.length} bytes to more than the ` +
          `${INTERPRETER_BYTES_MAX} bytes allowed: make the module again with lux9 translator build, and install it`,
      };
    }
    return { kind: "invalid", message: (error as Error).message.slice(0, 2000) };
  }
  if (typeof compiled === "string") return { kind: "no entry", message: compiled };
  const { code } = compiled;
  if (code.length > order.codeBytesMax) {
    return {
      kind: "invalid",
      message: `The module compiles to ${code.length} bytes; the limit is ${order.codeBytesMax}`,
    };
  }
  try {
    using file = Deno.openSync(order.into, { write: true });
    for (const part of [compiledHead(compiled), code]) {
      for (let at = 0; at < part.length;) at += file.writeSync(part.subarray(at));
    }
    file.syncDataSync();
  } catch (error) {
    return {
      kind: errnoOf(error) === Errno.ENOSPC ? "disk full" : "unwritable",
      message: `The compiled module cannot be stored: ${reasonOf(error)}`,
    };
  }
  return { kind: "compiled", bytes: code.length };
}

/** The compiled code, or why it is no WASI command. */
function compileCommand(native: Native, engine: Owned, wasm: Uint8Array<ArrayBuffer>): Compiled | string {
  if (isComponent(wasm)) {
    using component = Component.compile(native, engine.ptr(), wasm);
    const problem = findUnboundedBuiltin(wasm) ?? findPassedComponent(wasm) ?? component.findProblem();
    return problem ?? { kind: "component", code: component.serialize() };
  }
  using module = compileModule(native, engine, wasm);
  return findProblem(native, module) ?? { kind: "module", code: serializeModule(native, module) };
}

function compileInterpreter(native: Native, engine: Owned, wasm: Uint8Array<ArrayBuffer>): Compiled | string {
  const split = splitInterpreter(wasm) ?? { wasm, memory: new Uint8Array(0) };
  const compiled = compileCommand(native, engine, split.wasm);
  if (typeof compiled === "string") return compiled;
  return { kind: compiled.kind, code: withMemory(split.memory, compiled.code) };
}

function limitMyself({ cpuSeconds, dataBytes }: CompileOrder): void {
  const limit = (resource: number, soft: number, hard = soft) => {
    const both = new BigUint64Array(2);
    c.getrlimit(resource, both);
    // The node may run under a lower limit already, which only root could raise.
    both.set([soft, hard].map((value) => both[1] < value ? both[1] : BigInt(value)));
    if (c.setrlimit(resource, both) !== 0) {
      throw new Error(`setrlimit of resource ${resource} failed`);
    }
  };
  // The soft limit ends the process with SIGXCPU, which tells the node the cause.
  limit(RLIMIT_CPU, cpuSeconds, cpuSeconds + 1);
  limit(RLIMIT_DATA, dataBytes);
  limit(RLIMIT_CORE, 0);
  c.setpriority(0, 0, NICE);
}

/** Never more than allowed is read. */
async function readModule(
  { module, bytesMax }: CompileOrder,
): Promise<Uint8Array<ArrayBuffer> | CompileAnswer> {
  try {
    using file = "path" in module ? await Deno.open(module.path) : undefined;
    const size = "length" in module ? module.length : (await file!.stat()).size;
    if (size > bytesMax) {
      return { kind: "oversized", message: `The module has ${size} bytes; the limit is ${bytesMax}` };
    }
    const bytes = new Uint8Array(size);
    for (let at = 0; at < size;) {
      const count = (file ?? Deno.stdin).readSync(bytes.subarray(at));
      if (count === null) return { kind: "changed", message: "The module was truncated while it was read" };
      at += count;
    }
    return bytes;
  } catch (error) {
    return { kind: "unreadable", message: (error as Error).message };
  }
}
