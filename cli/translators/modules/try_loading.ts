import { escapeLines } from "../../../lib/text/escape.ts";
import { NineError } from "../../../os/mod.ts";
import type { WasmEngine } from "../../../translators/engine/mod.ts";
import { hasRealClock } from "../../../translators/library/mod.ts";
import { runLimits } from "../../../translators/manifest/mod.ts";
import { trialRun } from "../../../translators/sdk/mod.ts";
import { note, visible, warn } from "../../base/output.ts";
import type { ModuleFiles } from "./module_files.ts";

/** Throws unless the engine can compile the module and start it within its limits. A script's top level runs too. */
export async function tryLoading(
  { path, bytes, hash, manifest }: ModuleFiles,
  engine: WasmEngine,
): Promise<void> {
  const limits = runLimits(manifest.limits);
  const date = hasRealClock(bytes, manifest) ? Date.now() : undefined;
  const { failure, stderr } = await trialRun(engine, {
    module: { hash, bytes },
    limits,
    date,
    isLoadOnly: true,
  });
  if (!failure) return;
  // The node may be on another machine, which has an engine and more time.
  if (failure.reason === "unavailable" || failure.reason === "deadline") {
    return warn(`${visible(path)} could not be tried here: ${failure.error.message}`);
  }
  if (failure.reason !== "exit code") {
    throw new NineError(failure.error.errno, `${path} cannot be loaded: ${failure.error.message}`);
  }
  // The script's top level may read its granted files, which a trial does not have.
  if (manifest.capabilities.length > 0) return;
  note(escapeLines(new TextDecoder().decode(stderr).trimEnd()));
  throw new NineError("EINVAL", `${path} fails while it is loaded`);
}
