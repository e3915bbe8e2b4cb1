import { orAborted } from "../../lib/async/or_aborted.ts";
import { callersOf } from "./pool/callers.ts";
import { errnoOf, NineError, reasonOf, startWorker } from "../../os/mod.ts";
import { Clockwork, CLOCKWORK_BYTES } from "./protocol/clockwork.ts";
import {
  CANCELLED,
  EngineError,
  failedResult,
  failure,
  MACHINE_ADVICE,
  MANIFEST_ADVICE,
  resultOf,
  withMemoryAdvice,
} from "./failure.ts";
import {
  findLibrary,
  MEMORY_BYTES_MAX,
  runsThatFit,
  type Settings,
  TABLE_ELEMENTS_MAX,
} from "../wasmtime/mod.ts";
import type { EngineOwnerStart, Engines, FromEngineOwner } from "./protocol/messages.ts";
import { ModuleStore, type Pin } from "./modules/module_store.ts";
import { Pool } from "./pool/pool.ts";
import { Processes } from "./process/processes.ts";
import { Scripts } from "./modules/scripts.ts";
import { GALLERY, galleryFolder } from "../gallery/mod.ts";
import type { CallerTerms, Limits, ModuleSource, RunFailure, RunRequest, RunResult } from "./run.ts";
import { type Capacity, capacityOf } from "./capacity.ts";
import type { SeedSecret } from "./seed_secret.ts";
import type { CompilerOptions } from "./modules/compiler.ts";

export interface WasmEngineOptions
  extends Pick<CompilerOptions, "compileMsMax" | "compileSecondsMax" | "onCompile"> {
  /** Where compiled modules are kept. Made if missing, mode 0700. */
  readonly folder: string;
  readonly folderBytesMax?: number;
  /** Of a .wasm. */
  readonly moduleBytesMax?: number;
  /** Runs at one time, fed ones included. */
  readonly workersMax?: number;
  /** Runs of one caller, and of all, that may wait. */
  readonly callerQueueMax?: number;
  readonly queueMax?: number;
  /** Without them, all callers are equal and unlimited. */
  readonly terms?: CallerTerms;
  /** Without it, the same request draws the same random bytes everywhere, as a test case must. */
  readonly seedSecret?: SeedSecret;
  /** The Workers' program; another one is for tests. */
  readonly workerProgram?: URL;
  /** Whether a module may run in a Worker of this process. All others run in confined processes. By default, the gallery but js. */
  readonly trusts?: (module: ModuleSource) => boolean;
  /** For tests: another program for the confined processes, and no more of Landlock than an older kernel has. */
  readonly processProgram?: URL;
  readonly landlockAbiMax?: number;
}

export interface EngineStatus {
  /** `idle`: nothing was asked of it yet. */
  readonly state: "idle" | "starting" | "ready" | "unavailable" | "closed";
  /** Why it is unavailable, and what to do. */
  readonly reason?: string;
  readonly workers: number;
  readonly busy: number;
  readonly queued: number;
  readonly runs: number;
  readonly failures: number;
  readonly replaced: number;
}

/** Stores at one time in the process: a Worker has one, and one that had to be given up keeps its own, at worst for ever. */
const STORES_MAX = navigator.hardwareConcurrency + 64;
/** The engines of the process, by library: they are made once, and all share them. */
const engines = new Map<string, Engines>();
const TRUSTED: ReadonlySet<string> = new Set(
  GALLERY.filter((name) => name !== "js").map((name) => `${galleryFolder(name)}/module.wasm`),
);

/** The state of a started engine. */
interface Started {
  readonly library: string;
  readonly pool: Pool;
  readonly clockwork: Clockwork;
}

/** Runs WASI commands in sandboxes. Nothing is started before the first run. */
export class WasmEngine {
  readonly #options: WasmEngineOptions;
  readonly #store: ModuleStore;
  readonly #scripts: Scripts;
  readonly #capacity: Capacity = capacityOf();
  #starting: Promise<Started> | undefined;
  #started: Started | undefined;
  #unavailable: RunFailure | undefined;
  #isClosed = false;
  #runs = 0;
  #failures = 0;

  constructor(options: WasmEngineOptions) {
    this.#options = options;
    const moduleBytesMax = options.moduleBytesMax ?? 64 * 1024 ** 2;
    this.#scripts = new Scripts(moduleBytesMax);
    this.#store = new ModuleStore({
      folder: options.folder,
      folderBytesMax: options.folderBytesMax ?? 1024 ** 3,
      moduleBytesMax,
      landlockAbiMax: options.landlockAbiMax,
      compileMsMax: options.compileMsMax,
      compileSecondsMax: options.compileSecondsMax,
      onCompile: options.onCompile,
      processesMax: this.#capacity.compilersMax,
      onDrop: (key, address) => this.#started?.pool.drop(key, address),
    });
  }

  /** One run. Whatever goes wrong is a failure in the result; it never rejects. */
  async run(request: RunRequest): Promise<RunResult> {
    const result = await this.#run(this.#options.seedSecret?.keyed(request) ?? request);
    this.#runs++;
    if (result.failure) this.#failures++;
    return result;
  }

  /** Compiles the module for its first run. Throws the NineError that says why it cannot be run, as far as that shows. */
  async prepare(module: ModuleSource, metered: boolean, caller: string): Promise<void> {
    try {
      const { library } = await this.#start();
      const resolved = await this.#scripts.resolve({ module });
      (await this.#store.pin(resolved.module, settingsOf(resolved, metered), library, caller)).release();
    } catch (error) {
      throw this.#failureOf(error).error;
    }
  }

  status(): EngineStatus {
    const pool = this.#started?.pool;
    return {
      state: this.#state(),
      ...(this.#unavailable && { reason: this.#unavailable.error.message }),
      workers: pool?.size ?? 0,
      busy: pool?.busy ?? 0,
      queued: pool?.queued ?? 0,
      runs: this.#runs,
      failures: this.#failures,
      replaced: pool?.replaced ?? 0,
    };
  }

  /** Ends what runs, and the Workers. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#store.close();
    const started = await this.#starting?.catch(() => undefined);
    await started?.pool.close();
    started?.clockwork.end();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(asked: RunRequest, memoryAdvice = MANIFEST_ADVICE): Promise<RunResult> {
    try {
      check(asked);
      if (asked.limits.memoryBytes > this.#capacity.runBytesMax) return await this.#runWithLessMemory(asked);
      const isTrusted = (this.#options.trusts ?? isTrustedBuiltIn)(asked.module);
      const request = isTrusted ? asked : await this.#scripts.resolve(asked);
      const { pool, library } = this.#started ?? await this.#start();
      for (let attempt = 1;; attempt++) {
        if (request.signal?.aborted) throw new EngineError("aborted", CANCELLED);
        const pinned = this.#store.pin(
          request.module,
          settingsOf(request, request.limits.fuel !== undefined),
          library,
          callersOf(request)[0],
          !isTrusted,
        );
        const pin = pinned instanceof Promise ? await unlessAborted(pinned, request.signal) : pinned;
        try {
          const { inputError, ...outcome } = await pool.run(request, pin, isTrusted);
          if (outcome.failure?.reason === "stale module" && attempt === 1) {
            await this.#store.stale(pin.ticket());
            continue;
          }
          if (!outcome.failure) this.#scripts.ranByItself(request.module);
          const result = withMemoryAdvice(resultOf(outcome, request), memoryAdvice);
          // The guest may have ended before it got to the piece that was read ahead.
          if (inputError === undefined || outcome.failure?.reason !== "input") return result;
          return { ...result, failure: inputFailure(inputError) };
        } finally {
          pin.release();
        }
      }
    } catch (error) {
      return failedResult(this.#failureOf(error));
    }
  }

  /** Runs a module whose manifest allows more memory than this machine can give. Most inputs need far less. */
  async #runWithLessMemory(asked: RunRequest): Promise<RunResult> {
    const limits = { ...asked.limits, memoryBytes: this.#capacity.runBytesMax };
    return await this.#run({ ...asked, limits }, MACHINE_ADVICE);
  }

  #failureOf(error: unknown): RunFailure {
    if (error instanceof EngineError) return failure(error.reason, error.message);
    if (this.#unavailable !== undefined) return this.#unavailable;
    if (error instanceof NineError) return { reason: "engine", error };
    return failure("engine", reasonOf(error));
  }

  #state(): EngineStatus["state"] {
    if (this.#isClosed) return "closed";
    if (this.#unavailable) return "unavailable";
    if (this.#started) return "ready";
    return this.#starting ? "starting" : "idle";
  }

  #start(): Promise<Started> {
    if (this.#isClosed) return Promise.reject(new EngineError("unavailable", "The engine is closed"));
    return this.#starting ??= this.#startOnce().catch((error) => {
      // The library may be installed later, so the next run looks again, at the cost of one stat.
      this.#starting = undefined;
      throw error;
    });
  }

  async #startOnce(): Promise<Started> {
    this.#unavailable = undefined;
    try {
      const library = findLibrary();
      const memory = new SharedArrayBuffer(CLOCKWORK_BYTES);
      const { callerQueueMax, queueMax, terms, workerProgram, folder, landlockAbiMax, processProgram } =
        this.#options;
      const workersMax = this.#options.workersMax ?? runsThatFit(this.#capacity.runsMax);
      const engines = await startEngineOwner(library, folder, memory);
      const clockwork = new Clockwork(memory);
      const pool = new Pool({
        library,
        engines,
        clockwork,
        workersMax,
        fedRunsMax: this.#options.workersMax === undefined
          ? runsThatFit(workersMax + this.#capacity.fedRunsMax) - workersMax
          : 0,
        terms,
        queue: { callerMax: callerQueueMax ?? 64, totalMax: queueMax ?? 1024 },
        program: workerProgram ?? new URL("./guest/worker.ts", import.meta.url),
        processes: new Processes({ library, folder, landlockAbiMax, program: processProgram }),
      });
      return this.#started = { library, pool, clockwork };
    } catch (error) {
      this.#unavailable = { reason: "unavailable", error: new NineError(errnoOf(error), reasonOf(error)) };
      throw error;
    }
  }
}

/** With fuel, every run must use the same amount, so none starts from an image. */
function settingsOf(request: { module: ModuleSource; isInterpreted?: boolean }, metered: boolean): Settings {
  return { metered, mapped: request.isInterpreted && !metered };
}

/** js runs code from any user who may read `/x`. */
function isTrustedBuiltIn(module: ModuleSource): boolean {
  return "path" in module && TRUSTED.has(module.path);
}

/** The engine owner's isolate lives as long as the clockwork is not ended. */
function startEngineOwner(library: string, folder: string, clockwork: SharedArrayBuffer): Promise<Engines> {
  const { promise, resolve, reject } = Promise.withResolvers<Engines>();
  const engineOwner = startWorker(new URL("./engine_owner.ts", import.meta.url), "wasm clock");
  engineOwner.onmessage = ({ data }: MessageEvent<FromEngineOwner>) => {
    if ("failed" in data) return reject(new NineError(data.errno, data.failed));
    engines.set(library, data.engines);
    resolve(data.engines);
  };
  engineOwner.onerror = (event) => {
    event.preventDefault();
    reject(new NineError("EIO", `The isolate that keeps the engines died: ${event.message}`));
  };
  const known = engines.get(library);
  const start: EngineOwnerStart = {
    library,
    folder,
    clockwork,
    ...(known && { engines: known }),
    storesMax: STORES_MAX,
  };
  engineOwner.postMessage(start);
  return promise;
}

/** Checks the preconditions that a Worker relies on. */
function check({ limits, seed, module, output }: RunRequest): void {
  checkLimits(limits);
  if (seed.length !== 32) throw new NineError("EINVAL", `A seed of ${seed.length} bytes, needed are 32`);
  if (!/^[0-9a-f]{64}$/.test(module.hash)) {
    throw new NineError("EINVAL", "The module's hash is not a sha256 in lower-case hex");
  }
  if (!(output.inlineBytesMax >= 0 && output.inlineBytesMax <= INLINE_BYTES_MAX)) {
    throw new NineError(
      "EINVAL",
      `inlineBytesMax is ${output.inlineBytesMax}; allowed: 0 to ${INLINE_BYTES_MAX}`,
    );
  }
}

const INLINE_BYTES_MAX = 64 * 1024 * 1024;

function checkLimits(limits: Limits): void {
  const bounds = {
    memoryBytes: MEMORY_BYTES_MAX,
    tableElements: TABLE_ELEMENTS_MAX,
    wallMs: 24 * 3_600_000,
    outputBytes: Number.MAX_SAFE_INTEGER,
    stderrBytes: 1024 * 1024,
  };
  for (const [name, max] of Object.entries(bounds)) {
    const value = limits[name as keyof typeof bounds];
    if (!(value >= 0 && value <= max)) {
      throw new NineError("EINVAL", `The limit ${name} is ${value}; allowed: 0 to ${max}`);
    }
  }
  if (limits.fuel !== undefined && !(limits.fuel >= 0n && limits.fuel < 2n ** 63n)) {
    throw new NineError("EINVAL", `The limit fuel is ${limits.fuel}; allowed: 0 to 2^63 - 1`);
  }
}

function inputFailure(thrown: unknown): RunFailure {
  return {
    reason: "input",
    error: new NineError(errnoOf(thrown), `The input could not be read: ${reasonOf(thrown)}`),
  };
}

async function unlessAborted(coming: Promise<Pin>, signal: AbortSignal | undefined): Promise<Pin> {
  try {
    return await orAborted(coming, signal);
  } catch (error) {
    if (!signal?.aborted) throw error;
    coming.then((pin) => pin.release(), () => {});
    throw new EngineError("aborted", CANCELLED);
  }
}
