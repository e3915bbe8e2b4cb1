import { dirname, resolve } from "node:path";
import { reasonOf } from "../../../os/mod.ts";
import { type CompileAnswer, type CompileOrder, COMPILING } from "./compile_process.ts";
import { FairQueue } from "../fair_queue.ts";
import { EngineError } from "../failure.ts";
import { type EngineProcess, startProcess } from "../process/start_process.ts";
import type { FailureReason, ModuleSource } from "../run.ts";
import type { Settings } from "../../wasmtime/mod.ts";

const PROGRAM = new URL("./compile_process.ts", import.meta.url);
const PRINTED_BYTES_MAX = 32 * 1024;
/** Reading a module and starting take some of both; a hostile module gets no more than this for itself. */
const DATA_BYTES_MAX = 3 * 1024 ** 3;
/** Wasmtime before 51.0.1 miscompiles jumps across 2 GiB of machine code (RUSTSEC-2026-0637). */
const CODE_BYTES_MAX = 1024 ** 3;
/**
 * The budget ends a compilation that would never finish. It counts processor time, so a busy machine uses up no more of it than
 * an idle one. A slow core needs about 3 seconds for each MiB.
 */
const BUDGET_SECONDS = 600;
const BUDGET_SECONDS_PER_MIB = 120;

export interface CompilerOptions {
  readonly moduleBytesMax: number;
  /** A limit on the elapsed time, beside the budget of processor time. By default there is none. */
  readonly compileMsMax?: number | undefined;
  /** Replaces the budget of processor time. For tests. */
  readonly compileSecondsMax?: number | undefined;
  /** Called when the compiling of a file of that size starts. Its result is disposed of at the end. */
  readonly onCompile?: ((bytes: number) => Disposable) | undefined;
  /** Processes at one time. */
  readonly processesMax: number;
  readonly landlockAbiMax?: number | undefined;
}

/** Compiles modules, each in a confined process of its own, a few at a time, callers in turn. */
export class Compiler {
  readonly #options: CompilerOptions;
  readonly #queue = new FairQueue<() => void>({ callerMax: 16, totalMax: 64 });
  readonly #running = new Set<EngineProcess>();
  #busy = 0;
  #isClosed = false;

  constructor(options: CompilerOptions) {
    this.#options = options;
  }

  /** Writes the compiled module into a new file of `folder`, and gives its path: rename it, or remove it. */
  async compile(
    source: ModuleSource,
    settings: Settings,
    library: string,
    folder: string,
    caller: string,
  ): Promise<string> {
    const { moduleBytesMax, compileSecondsMax, onCompile } = this.#options;
    if ("bytes" in source && source.bytes.length > moduleBytesMax) {
      throw new EngineError(
        "oversized module",
        `The module has ${source.bytes.length} bytes; the limit is ${moduleBytesMax}`,
      );
    }
    await this.#turn(caller);
    try {
      const into = resolve(folder, `tmp.${crypto.randomUUID()}`);
      const length = "path" in source ? await sizeOfFile(source.path) : source.bytes.length;
      using _shown = onCompile?.(length);
      const order: CompileOrder = {
        library,
        ...settings,
        hash: source.hash,
        module: "path" in source ? { path: resolve(source.path) } : { length },
        bytesMax: moduleBytesMax,
        codeBytesMax: CODE_BYTES_MAX,
        into,
        // Of all its threads together.
        cpuSeconds: compileSecondsMax ??
          BUDGET_SECONDS + Math.ceil(length / 1024 ** 2 * BUDGET_SECONDS_PER_MIB),
        dataBytes: DATA_BYTES_MAX,
      };
      try {
        await this.#run(order, "bytes" in source ? source.bytes : undefined);
      } catch (error) {
        await Deno.remove(into).catch(() => {});
        throw error;
      }
      return into;
    } finally {
      this.#busy--;
      this.#next();
    }
  }

  /** Ends what is under way. */
  close(): void {
    this.#isClosed = true;
    for (const process of this.#running) process.kill();
  }

  #turn(caller: string): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    try {
      this.#queue.push(caller, resolve);
    } catch (error) {
      throw new EngineError("queue", `Too many modules wait to be compiled: ${reasonOf(error)}`);
    }
    this.#next();
    return promise;
  }

  #next(): void {
    if (this.#busy >= this.#options.processesMax) return;
    const start = this.#queue.shift();
    if (start === undefined) return;
    this.#busy++;
    start();
  }

  async #run(order: CompileOrder, bytes: Uint8Array | undefined): Promise<void> {
    if (this.#isClosed) throw new EngineError("unavailable", "The engine is closed");
    const { compileMsMax, landlockAbiMax } = this.#options;
    await Deno.writeFile(order.into, new Uint8Array(0), { createNew: true, mode: 0o600 });
    const process = await startProcess({
      program: PROGRAM,
      args: [JSON.stringify(order)],
      folder: dirname(order.into),
      read: [order.library, ..."path" in order.module ? [order.module.path] : []],
      write: order.into,
      landlockAbiMax,
    });
    this.#running.add(process);
    if (this.#isClosed) process.kill();
    let isLate = false;
    using _timer = compileMsMax === undefined ? undefined : setTimeout(() => {
      isLate = true;
      process.kill();
    }, compileMsMax);
    try {
      // The process may have exited already; then its answer explains the failure.
      if (bytes) process.stream.write(bytes).catch(() => {});
      const printed = await printedBy(process);
      const end = await process.exited;
      if (this.#isClosed) throw new EngineError("aborted", "The engine was closed");
      if (isLate) {
        throw new EngineError("slow compile", `Compiling the module timed out after ${compileMsMax} ms`);
      }
      if (await process.killedBy === "SIGXCPU") {
        throw new EngineError(
          "slow compile",
          `Compiling the module took more than ${order.cpuSeconds} s of processor time`,
        );
      }
      accept(printed, end);
    } finally {
      process.stream.close();
      this.#running.delete(process);
    }
  }
}

const REASONS: Readonly<Record<Exclude<CompileAnswer["kind"], "compiled">, FailureReason>> = {
  "oversized": "oversized module",
  "changed": "input",
  "unreadable": "input",
  "unwritable": "engine",
  "disk full": "disk full",
  "invalid": "invalid module",
  "no entry": "link",
};

function accept(printed: string, end: string): void {
  const lines = printed.trimEnd().split("\n");
  const isCompiling = lines[0] === COMPILING;
  let answer: CompileAnswer;
  try {
    answer = JSON.parse(lines[Number(isCompiling)]);
  } catch {
    throw new EngineError(
      isCompiling ? "invalid module" : "engine",
      `The process that compiled the module ${end}`,
    );
  }
  if (answer.kind === "compiled") return;
  const reason = Object.hasOwn(REASONS, answer.kind) ? REASONS[answer.kind] : "invalid module";
  throw new EngineError(reason, String(answer.message));
}

/** The process is granted this path, so it must be a file. */
async function sizeOfFile(path: string): Promise<number> {
  const { isFile, size } = await Deno.stat(path).catch((thrown) => {
    throw new EngineError("input", reasonOf(thrown));
  });
  if (!isFile) throw new EngineError("input", `${path} is not a regular file`);
  return size;
}

/** All that it prints. It is killed if that is more than an answer. */
async function printedBy({ stream, kill }: EngineProcess): Promise<string> {
  const bytes = new Uint8Array(PRINTED_BYTES_MAX);
  let length = 0;
  for (let count; length < bytes.length && (count = await stream.read(bytes.subarray(length))) !== null;) {
    length += count;
  }
  if (length === bytes.length) kill();
  return new TextDecoder().decode(bytes.subarray(0, length));
}
