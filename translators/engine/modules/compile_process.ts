/**
 * A process that compiles one module and ends. A compilation cannot be interrupted or limited in memory
 * inside the node. This process is confined, can be killed, has CPU and memory limits, and runs at low priority.
 *
 * `deno run compile_process.ts ORDER`: a CompileOrder as JSON. It writes the file and prints a CompileAnswer.
 */
import { createHash } from "node:crypto";
import { c } from "../../../os/libc/mod.ts";
import { Errno, errnoOf, reasonOf } from "../../../os/mod.ts";
import { compiledHead } from "../protocol/compiled_file.ts";
import { compileModule, findProblem, newEngine, openLibrary, serializeModule } from "../../wasmtime/mod.ts";

export interface CompileOrder {
  library: string;
  metered: boolean;
  /** Of the .wasm, sha256 in hex. */
  hash: string;
  /** With a length, it comes by standard input. */
  module: { path: string } | { length: number };
  bytesMax: number;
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

if (import.meta.main && Deno.args.length > 0) {
  console.log(JSON.stringify(await compile(JSON.parse(Deno.args[0]))));
}

async function compile(order: CompileOrder): Promise<CompileAnswer> {
  limitMyself(order);
  const wasm = await readModule(order);
  if (!(wasm instanceof Uint8Array)) return wasm;
  const digest = createHash("sha256").update(wasm).digest("hex");
  if (digest !== order.hash) {
    return {
      kind: "changed",
      message: `The module has the sha256 ${digest} instead of ${order.hash}`,
    };
  }
  // Wasmtime would also accept the text format, and an empty file as an empty module.
  if (!isBinary(wasm)) {
    const first = [...wasm.subarray(0, 8)].map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
    return {
      kind: "invalid",
      message: `The file is not a WebAssembly module: ${first ? `it begins with ${first}` : "it is empty"}`,
    };
  }
  const native = openLibrary(order.library).symbols;
  using engine = newEngine(native, order, 1);
  let module;
  // Any crash from here on is the module's fault.
  console.log(COMPILING);
  try {
    module = compileModule(native, engine, wasm);
  } catch (error) {
    return { kind: "invalid", message: (error as Error).message.slice(0, 2000) };
  }
  const problem = findProblem(native, module);
  if (problem !== undefined) return { kind: "no entry", message: problem };
  const code = serializeModule(native, module);
  try {
    using file = Deno.openSync(order.into, { write: true });
    for (const part of [compiledHead(code), code]) {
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

/** `\0asm` and version 1: anything else is a component, or something else. */
function isBinary(wasm: Uint8Array): boolean {
  return [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0].every((byte, i) => wasm[i] === byte);
}

function limitMyself({ cpuSeconds, dataBytes }: CompileOrder): void {
  const limit = (resource: number, value: number) => {
    const both = new BigUint64Array(2);
    c.getrlimit(resource, both);
    // The node may run under a lower limit already, which only root could raise.
    both.fill(both[1] < value ? both[1] : BigInt(value));
    if (c.setrlimit(resource, both) !== 0) {
      throw new Error(`setrlimit of resource ${resource} failed`);
    }
  };
  limit(RLIMIT_CPU, cpuSeconds);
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
