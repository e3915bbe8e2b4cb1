import { GALLERY, galleryFolder, type GalleryName } from "../../../translators/gallery/mod.ts";
import { checkClockIsChosen } from "../../../translators/library/mod.ts";
import { basename, dirname, join } from "node:path";
import { modulesFolder } from "../../../node/home/mod.ts";
import { exists, NineError, statIfThere } from "../../../os/mod.ts";
import { visible, warn } from "../../base/output.ts";
import { isScriptFile, type ModuleFiles, readModuleFiles, WASM } from "./module_files.ts";
import type { WasmEngine } from "../../../translators/engine/mod.ts";

/**
 * The module that a stage names, without a node: one of the home's, else one that comes with the program, else, where
 * the name has a slash, the file or folder itself. A script is built first.
 */
export async function findLocal(name: string, home: string, engine: WasmEngine): Promise<ModuleFiles> {
  if (isScriptFile(name)) {
    const { currentModule }: typeof import("./current_module.ts") = await import(
      import.meta.resolve("./current_module.ts")
    );
    return await currentModule(name, engine);
  }
  if (name.includes("/")) {
    const files = await readModuleFiles(name);
    checkClockIsChosen(files.bytes, files.manifest, files.path);
    const folder = dirname(files.path);
    if (basename(files.path) === WASM && exists(join(folder, "build.json"))) {
      const { whyStale }: typeof import("../../../translators/sdk/mod.ts") = await import(
        import.meta.resolve("../../../translators/sdk/mod.ts")
      );
      const reason = await whyStale(folder);
      if (reason) warn(`${visible(reason)}: lux9 translator build renews the module`);
    }
    return files;
  }
  const installed = join(modulesFolder(home), name);
  if (statIfThere(join(installed, WASM))?.isFile) return await readModuleFiles(installed);
  if (isGalleryName(name)) return await readModuleFiles(galleryFolder(name));
  throw new NineError(
    "ENOENT",
    `The translator ${name} is neither in ${modulesFolder(home)} nor one that comes with lux9 (${
      GALLERY.join(", ")
    }): ` +
      `install it, or write the path of its module, as ./${name}/${WASM}`,
  );
}

export function isGalleryName(name: string): name is GalleryName {
  return (GALLERY as readonly string[]).includes(name);
}
