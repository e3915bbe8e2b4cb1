/**
 * The isolate that owns the engines. It checks the library, tests it, makes the engines that all Workers share, and then
 * does nothing but move their epochs on: whatever becomes of the others, guests are interrupted in time.
 */
import { Clockwork } from "./protocol/clockwork.ts";
import { errnoOf, reasonOf, type WorkerScope } from "../../os/mod.ts";
import { checkLibrary, type Native, newEngine, openLibrary } from "../wasmtime/mod.ts";
import type { EngineOwnerStart, Engines, FromEngineOwner } from "./protocol/messages.ts";
import { requireWorkingLibrary } from "./library_trial.ts";

const scope = self as unknown as WorkerScope<EngineOwnerStart, FromEngineOwner>;

scope.onmessage = async ({ data }) => {
  try {
    if (data.engines === undefined) {
      checkLibrary(data.library);
      await requireWorkingLibrary(data.library, data.folder);
    }
    const native = openLibrary(data.library).symbols;
    const engines = data.engines ?? makeEngines(native, data.storesMax);
    const [plain, metered] = engines.map((address) => Deno.UnsafePointer.create(address));
    scope.postMessage({ engines });
    new Clockwork(data.clockwork).keep(() => {
      native.wasmtime_engine_increment_epoch(plain);
      native.wasmtime_engine_increment_epoch(metered);
    });
  } catch (thrown) {
    scope.postMessage({ failed: reasonOf(thrown), errno: errnoOf(thrown) });
  }
  scope.close();
};

/** For the rest of the process: a Worker that could not be stopped may be inside one until then. */
function makeEngines(native: Native, storesMax: number): Engines {
  const [plain, metered] = [false, true].map((metered) =>
    newEngine(native, { metered }, storesMax).consume()
  );
  return [BigInt(Deno.UnsafePointer.value(plain)), BigInt(Deno.UnsafePointer.value(metered))];
}
