import { join } from "node:path";
import { WasmEngine } from "../../../translators/engine/mod.ts";

/** An engine of this process, with the compiled modules that it and the home's node share. */
export function localEngine(home: string, workersMax?: number): WasmEngine {
  return new WasmEngine({
    folder: join(home, "cache", "compiled"),
    ...(workersMax === undefined ? {} : { workersMax }),
  });
}
