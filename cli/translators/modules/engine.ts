import { homedir } from "node:os";
import { join } from "node:path";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { statIfThere } from "../../../os/mod.ts";
import { SeedSecret, WasmEngine } from "../../../translators/engine/mod.ts";
import { note } from "../../base/output.ts";
import { progress } from "../../base/terminal/mod.ts";

/** No built-in module is as large. */
const ANNOUNCED_BYTES_MIN = 8 * 1024 * 1024;

/** An engine of this process, with the compiled modules that it and the home's node share. */
export function localEngine(home: string, workersMax?: number, seedSecret?: SeedSecret): WasmEngine {
  const folder = join(cacheFor(home), "compiled");
  return new WasmEngine({ folder, workersMax: workersMax ?? 1, seedSecret, onCompile: showCompiling });
}

/** The secret with which the home's node draws random bytes. In another user's home, it is a new one. */
export function seedSecretOf(home: string): SeedSecret {
  return new SeedSecret(isOwn(home) ? home : undefined);
}

/** Under sudo, root's files in another user's home would lock that user's node out of them. */
function isOwn(home: string): boolean {
  return (statIfThere(home)?.uid ?? Deno.uid()) === Deno.uid();
}

function cacheFor(home: string): string {
  if (isOwn(home)) return join(home, "cache");
  return join(Deno.env.get("XDG_CACHE_HOME") || join(homedir(), ".cache"), "lux9");
}

/** Wasmtime does not tell how far it is, so the progress line shows the size and the time so far. */
function showCompiling(bytes: number): Disposable {
  const what = `${bytesText(bytes)} of WebAssembly`;
  if (bytes >= ANNOUNCED_BYTES_MIN) note(`Compiling ${what}. This happens once, and can take some minutes`);
  progress.tell(`compiling ${what}`);
  return { [Symbol.dispose]: () => progress.tell("") };
}
