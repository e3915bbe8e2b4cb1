import { Buffer } from "node:buffer";
import { NineError } from "../../os/mod.ts";
import type { Manifest } from "../manifest/mod.ts";
import { isPythonModule, isScriptModule, sectionsOf } from "../script/mod.ts";

/** The imports by which a core module and a component can read the date. */
const CLOCK_IMPORTS = ["clock_time_get", "wasi:clocks/wall-clock"];
const GO_SECTION = "go:buildid";

/** Whether the module can ask for the date, and then gets the real one. */
export function hasRealClock(wasm: Uint8Array, { clock }: Manifest): boolean {
  // A Go module without the key was installed before there was a choice.
  if (clock === "fixed" || clock === undefined && isGoModule(wasm)) return false;
  return isScriptModule(wasm) || isPythonModule(wasm) || CLOCK_IMPORTS.some((name) => contains(wasm, name));
}

/** Go's runtime reads the date in every run, so only the author knows whether the result depends on it. */
export function checkClockIsChosen(wasm: Uint8Array, { clock }: Manifest, path: string): void {
  if (clock !== undefined || !isGoModule(wasm)) return;
  throw new NineError(
    "EINVAL",
    `${path} is written in Go, which always reads the clock, so the manifest.yaml beside its module.wasm must choose. ` +
      'Add "clock: fixed" if the result does not depend on the date: it then sees the year 2000, and is cached. Otherwise add "clock: real"',
  );
}

function isGoModule(wasm: Uint8Array): boolean {
  return sectionsOf(wasm).some(({ id, body }) =>
    id === 0 && contains(body.subarray(1, 1 + GO_SECTION.length), GO_SECTION)
  );
}

function contains({ buffer, byteOffset, length }: Uint8Array, text: string): boolean {
  return Buffer.from(buffer, byteOffset, length).includes(text);
}
