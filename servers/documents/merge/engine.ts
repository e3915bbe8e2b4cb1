import { createRequire } from "node:module";
import { dirname } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { Script } from "node:vm";
import type * as Automerge from "@automerge/automerge";
import { NineError, reasonOf } from "lux9";

/** A document in Automerge's WebAssembly memory. Its usual handle would keep a JavaScript copy of every value. */
export type Backend = ReturnType<typeof Automerge.getBackend>;
export type Library = Parameters<typeof Automerge.use>[0];
export type SyncState = ReturnType<Library["initSyncState"]>;
/** A change without its operations. */
export type Change = ReturnType<Backend["getChangesMeta"]>[number];
/** The hashes of the newest changes of a version. */
export type Heads = string[];

/** Automerge has failed, and the document that it worked on must be loaded again. */
export class EngineFailure extends NineError {
  /** `busy`: the time ran out because other programs had the processor. */
  constructor(readonly kind: "malformed" | "costly" | "busy", message: string) {
    super(kind === "busy" ? "EAGAIN" : "EIO", message);
  }
}

const BINDINGS = fileURLToPath(
  new URL("../wasm_bindgen_output/nodejs/automerge_wasm.cjs", import.meta.resolve("@automerge/automerge")),
);
/** Only a script can have a time limit, and it reaches a function only through a global. */
const CALL_STEP = new Script("documentStep()");

/**
 * Runs Automerge with a time limit. A step that was interrupted or ran out of memory leaves the WebAssembly instance in an
 * unknown state, so the next step gets a new one.
 */
export class Engine {
  /** The time of all steps so far. */
  busyMs = 0;
  #library: Library | undefined;

  /** `onReset` must forget every `Backend` and `SyncState`. */
  constructor(readonly stepSec: number, readonly onReset: () => void) {}

  get library(): Library {
    return this.#library ??= instantiate();
  }

  /**
   * A `NineError` of the step passes through. Anything else becomes an `EngineFailure`. A time limit costs a
   * thread, which `isQuick` spares for a step whose time grows only with the size of its input.
   */
  run<T>(step: () => T, isQuick = false): T {
    const startMs = performance.now();
    const before = process.cpuUsage();
    Object.assign(globalThis, { documentStep: step });
    try {
      return isQuick ? step() : CALL_STEP.runInThisContext({ timeout: this.stepSec * 1000 });
    } catch (thrown) {
      if (thrown instanceof NineError) throw thrown;
      const isLate = (thrown as { code?: string })?.code === "ERR_SCRIPT_EXECUTION_TIMEOUT";
      if (!isLate && this.#isIntact()) {
        throw new EngineFailure("malformed", `Automerge refuses it: ${reasonOf(thrown).slice(0, 200)}`);
      }
      this.reset();
      if (!isLate) throw new EngineFailure("costly", "Automerge ran out of memory for it");
      const { user, system } = process.cpuUsage(before);
      throw (user + system) / 1e6 > this.stepSec / 2
        ? new EngineFailure("costly", `It took Automerge more than ${this.stepSec} s, the option stepSec`)
        : new EngineFailure("busy", "The machine is too busy for this document: try again");
    } finally {
      this.busyMs += performance.now() - startMs;
      Object.assign(globalThis, { documentStep: undefined });
    }
  }

  /** This is also the only way to give memory back, since an instance never shrinks. */
  reset(): void {
    this.#library = undefined;
    this.onReset();
  }

  #isIntact(): boolean {
    try {
      this.library.create().free();
      return true;
    } catch {
      return false;
    }
  }
}

/** The bindings make their instance when they are evaluated, and a module loader would keep it for ever. */
function instantiate(): Library {
  const exports = {};
  const evaluate = new Function("exports", "require", "__dirname", Deno.readTextFileSync(BINDINGS));
  evaluate(exports, createRequire(import.meta.url), dirname(BINDINGS));
  return exports as Library;
}
