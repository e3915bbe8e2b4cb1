import { basename, dirname, join, normalize } from "node:path";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { exists, NineError, statIfThere } from "../../../os/mod.ts";
import { checkClockIsChosen } from "../../../translators/library/mod.ts";
import {
  buildScriptFile,
  buildTranslator,
  isOldBuild,
  readRecipe,
  whyStale,
} from "../../../translators/sdk/mod.ts";
import { note, visible, warn } from "../../base/output.ts";
import { buildOptions } from "../build.ts";
import {
  isScriptFile,
  type ModuleFiles,
  moduleFrom,
  nameFrom,
  readModuleFiles,
  WASM,
} from "./module_files.ts";
import type { WasmEngine } from "../../../translators/engine/mod.ts";

/** The module of a script, a folder or a `.wasm`, as its sources are now. Building Python takes an `engine`. */
export async function currentModule(path: string, engine?: WasmEngine): Promise<ModuleFiles> {
  if (statIfThere(path)?.isDirectory) await freshen(path, engine);
  else if (basename(path) === WASM) await freshen(dirname(path), engine);
  else if (isScriptFile(path)) {
    const { script = "" } = await readRecipe(dirname(path)).catch(() => ({ script: "" }));
    if (normalize(script) === basename(path)) return await currentModule(dirname(path), engine);
    const { bytes, manifest } = await buildScriptFile(path, nameFrom(path), buildOptions(engine));
    return moduleFrom(path, bytes, manifest);
  }
  const files = await readModuleFiles(path);
  checkClockIsChosen(files.bytes, files.manifest, files.path);
  return files;
}

/** Builds a stale script. A folder may be a stranger's, so its command or environment takes an explicit build. */
async function freshen(folder: string, engine: WasmEngine | undefined): Promise<void> {
  if (!exists(join(folder, "build.json"))) return;
  const isBuilt = exists(join(folder, WASM));
  const reason = isBuilt ? await whyStale(folder) : undefined;
  if (isBuilt && reason === undefined) return await warnOfOldBuild(folder);
  const { script, environment } = await readRecipe(folder);
  if (script !== undefined && Object.keys(environment).length === 0) {
    if (reason) note(`${visible(reason)}: building again`);
    await buildTranslator(folder, buildOptions(engine));
  } else if (reason) {
    throw new NineError("ESTALE", `${reason}: run lux9 translator build ${shellWord(folder)}`);
  }
}

/** The build is not repeated unasked, since it may need the network, and the module works as it did. */
async function warnOfOldBuild(folder: string): Promise<void> {
  if (!await isOldBuild(folder)) return;
  const { script } = await readRecipe(folder);
  if (script === undefined || script.endsWith(".py")) return;
  warn(
    "An earlier version of Lux9 built this module, so CommonJS packages in it may give other results than in Node: " +
      `run lux9 translator build ${visible(shellWord(folder))}`,
  );
}
