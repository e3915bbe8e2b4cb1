import type { Command } from "commander";
import type { Tree } from "../../../9p/mod.ts";
import { GALLERY, galleryFolder } from "../../../translators/gallery/mod.ts";
import { asUsage, Exit } from "../../exit.ts";
import { checkName, statusOf } from "../../../faces/client/modules/mod.ts";
import { checkForInstall, install } from "../../modules/installed.ts";
import { isGalleryName } from "../../modules/local_modules.ts";
import { type ModuleFiles, readModuleFiles } from "../../modules/module_files.ts";
import { print, visible } from "../../output.ts";
import { reach, type Where, withWhere } from "../../reach.ts";
import { bytesText } from "../../text/file_size.ts";

interface Options extends Where {
  name?: string;
  all?: boolean;
}

export function defineInstall(command: Command): void {
  withWhere(command)
    .argument("[what...]", "a translator's folder, a .wasm, or a name of the gallery (default: this folder)")
    .option("--name <name>", "the name to install it under (default: the manifest's, else the file's)")
    .option("--all", "install the whole gallery")
    .addHelpText(
      "after",
      `
The modules of the gallery come with lux9, and work without being installed: ${GALLERY.join(", ")}.
An installed copy stays the same when lux9 is updated.

Module and manifest are checked before they are sent. A module that is already installed under the name is replaced
atomically. A name of the gallery means the module of the gallery; for a folder of that name write ./NAME.

Examples:
  lux9 translator install
  lux9 translator install jq csv2json
  lux9 translator install ./build/tool.wasm --name tidy
  lux9 translator install --all`,
    )
    .action(installAll);
}

export async function installAll(what: string[], { name, all, ...where }: Options): Promise<void> {
  const wanted = all ? [...what, ...GALLERY] : what.length === 0 ? ["."] : what;
  if (name !== undefined && wanted.length > 1) {
    throw new Exit("usage", `--name ${name} works with one module, not with ${wanted.length}`);
  }
  if (name !== undefined) asUsage(() => checkName(name));
  // Check all modules first, so that one bad module installs none.
  const checked = [];
  for (const one of wanted) {
    const files = await readModuleFiles(isGalleryName(one) ? galleryFolder(one) : one);
    const as = name ?? files.name;
    checked.push({ files, as, manifest: await checkForInstall(files, as) });
  }
  await using tree = await reach(where);
  for (const { files, as, manifest } of checked) {
    await install(tree, as, files, manifest);
    await tell(tree, as, files);
  }
}

async function tell(tree: Tree, name: string, files: ModuleFiles): Promise<void> {
  // Read it back from the node, to prove that it is installed.
  const { version, hash, requests, grants } = await statusOf(tree, name);
  if (hash !== files.hash) {
    throw new Exit(
      "failed",
      `${name} was replaced by somebody else at the same time: its hash is ${hash}, not ${files.hash}`,
    );
  }
  print(`${name} ${visible(version)}: ${bytesText(files.bytes.byteLength)}, sha256 ${hash}`);
  if (requests.length > grants.length) {
    print(`  It requests permissions beyond its input: lux9 translator allow ${name} shows them`);
  }
}
