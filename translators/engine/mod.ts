/**
 * Runs WASI commands in sandboxes: wasmtime through FFI, in Workers, with limits on everything.
 *
 * @module
 */
export { type EngineStatus, WasmEngine, type WasmEngineOptions } from "./wasm_engine.ts";
export { failedResult, failure } from "./failure.ts";
export { findLibrary, WASMTIME_HOW, WASMTIME_VERSION } from "../wasmtime/mod.ts";
export type {
  CallerTerms,
  FailureReason,
  Limits,
  ModuleSource,
  OutputPlan,
  Preopen,
  RunFailure,
  RunRequest,
  RunResult,
  Sharers,
  Stdin,
} from "./run.ts";
