import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { leaveRemovedDirectory, NO_INSPECTOR, reasonOf } from "../../os/mod.ts";
import { type CompileAnswer, type CompileOrder, COMPILING } from "./compile_process.ts";
import { FairQueue } from "./fair_queue.ts";
import { EngineError } from "./failure.ts";
import type { FailureReason, ModuleSource } from "./run.ts";

const PROGRAM = fileURLToPath(new URL("./compile_process.ts", import.meta.url));
/** Reading a module and starting take some of both; a hostile module gets no more than this for itself. */
const DATA_BYTES_MAX = 3 * 1024 ** 3;

export interface CompilerOptions {
  readonly moduleBytesMax: number;
  readonly compileMsMax: number;
  /** Processes at one time. */
  readonly processesMax: number;
}

/** Compiles modules, each in a process of its own, a few at a time, callers in turn. */
export class Compiler {
  readonly #options: CompilerOptions;
  readonly #queue = new FairQueue<() => void>({ callerMax: 16, totalMax: 64 });
  readonly #running = new Set<Deno.ChildProcess>();
  #busy = 0;
  #isClosed = false;

  constructor(options: CompilerOptions) {
    this.#options = options;
  }

  /** Writes the compiled module into a new file of `folder`, and gives its path: rename it, or remove it. */
  async compile(
    source: ModuleSource,
    metered: boolean,
    library: string,
    folder: string,
    caller: string,
  ): Promise<string> {
    const { moduleBytesMax, compileMsMax } = this.#options;
    if ("bytes" in source && source.bytes.length > moduleBytesMax) {
      throw new EngineError(
        "oversized module",
        `The module has ${source.bytes.length} bytes; the limit is ${moduleBytesMax}`,
      );
    }
    await this.#turn(caller);
    try {
      const into = join(folder, `tmp.${crypto.randomUUID()}`);
      const order: CompileOrder = {
        library,
        metered,
        hash: source.hash,
        ...("path" in source && { path: source.path }),
        bytesMax: moduleBytesMax,
        into,
        // Of all its threads together.
        cpuSeconds: Math.ceil(compileMsMax / 1000) * navigator.hardwareConcurrency + 1,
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
    for (const child of this.#running) kill(child);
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
    const { compileMsMax } = this.#options;
    leaveRemovedDirectory();
    const child = new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "--quiet",
        "-A",
        "--no-prompt",
        "--no-config",
        "--no-lock",
        // Else Deno runs no TypeScript in an installed package, which is below node_modules/.
        "--node-modules-dir=none",
        "--cached-only",
        ...NO_INSPECTOR,
        PROGRAM,
        JSON.stringify(order),
      ],
      stdin: bytes ? "piped" : "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.#running.add(child);
    let isLate = false;
    using _timer = setTimeout(() => {
      isLate = true;
      kill(child);
    }, compileMsMax);
    try {
      const [output] = await Promise.all([child.output(), bytes && feed(child, bytes)]);
      if (this.#isClosed) throw new EngineError("aborted", "The engine was closed");
      if (isLate || output.signal === "SIGXCPU" || output.signal === "SIGKILL") {
        throw new EngineError(
          "slow compile",
          `Compiling the module timed out after ${compileMsMax} ms`,
        );
      }
      accept(output);
    } finally {
      this.#running.delete(child);
    }
  }
}

const REASONS: Readonly<Record<Exclude<CompileAnswer["kind"], "compiled">, FailureReason>> = {
  "oversized": "oversized module",
  "changed": "input",
  "unreadable": "input",
  "invalid": "invalid module",
  "no entry": "link",
};

function accept({ stdout, stderr, code, signal }: Deno.CommandOutput): void {
  const lines = new TextDecoder().decode(stdout).trimEnd().split("\n");
  const isCompiling = lines[0] === COMPILING;
  let answer: CompileAnswer;
  try {
    answer = JSON.parse(lines[Number(isCompiling)]);
  } catch {
    const words = new TextDecoder().decode(stderr.subarray(-400)).trim();
    const how = signal ? `was ended by ${signal}` : `ended with code ${code}`;
    throw new EngineError(
      isCompiling ? "invalid module" : "engine",
      `The process that compiled the module ${how}: ${JSON.stringify(words)}`,
    );
  }
  if (answer.kind !== "compiled") throw new EngineError(REASONS[answer.kind], answer.message);
}

async function feed(child: Deno.ChildProcess, bytes: Uint8Array): Promise<void> {
  const writer = child.stdin.getWriter();
  // The process may have exited already; then its answer explains the failure.
  await writer.write(bytes).then(() => writer.close()).catch(() => {});
}

function kill(child: Deno.ChildProcess): void {
  try {
    child.kill("SIGKILL");
  } catch {
    // It has ended.
  }
}
