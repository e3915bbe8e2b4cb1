/**
 * Runs WASI commands in sandboxes: wasmtime through FFI, in Workers, with limits on everything.
 *
 * @module
 */
export { WasmEngine } from "./wasm_engine.ts";
export { SeedSecret } from "./seed_secret.ts";
export { failedResult, failure } from "./failure.ts";
export { findLibrary, WASMTIME_VERSION } from "../wasmtime/mod.ts";
export type {
  Asked,
  CallerTerms,
  FailureReason,
  Preopen,
  RunRequest,
  RunResult,
  SoFar,
  Stdin,
} from "./run.ts";
