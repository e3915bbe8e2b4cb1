import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { GALLERY, galleryFolder } from "../../translators/gallery/mod.ts";
import { asUsage, Exit } from "../base/exit.ts";
import { askPublishers, checkName, modulesOf, statusOf } from "../../faces/client/modules/mod.ts";
import { checkForInstall, install, requireUnpinned } from "./modules/installed.ts";
import { isGalleryName } from "./modules/local_modules.ts";
import { currentModule } from "./modules/current_module.ts";
import { printDeliveries } from "./modules/deliveries.ts";
import { WASM } from "./modules/module_files.ts";
import { note, print, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import type { WasmEngine } from "../../translators/engine/mod.ts";
import { homeOf } from "../base/home.ts";
import { localEngine } from "./modules/engine.ts";
import { tryLoading } from "./modules/try_loading.ts";

interface Options extends ConnectOptions {
  name?: string;
  all?: boolean;
  mesh?: boolean;
}

/** These names have always meant the gallery's modules. A user may have had any other name before the gallery did. */
const FIRST_NAMES = ["csv2json", "grep", "gunzip", "gzip", "head", "jq", "md2html", "sha256", "sort", "wc"];

export function defineInstall(command: Command): void {
  withConnectOptions(command)
    .argument(
      "[what...]",
      "a .ts, .js or .py file, a translator's folder, a .wasm, or a name of the gallery (default: this folder)",
    )
    .option("--name <name>", "the name to install it under (default: the manifest's, else the file's)")
    .option("--all", "install the whole gallery")
    .option("--mesh", "also on every node that trusts this one: see translator trust")
    .option(...DRY_RUN)
    .details(`
The modules of the gallery come with lux9, and work without being installed: ${GALLERY.join(", ")}.
An installed copy stays the same when lux9 is updated.

A script is built first; a stale module of another language is refused. The module is then compiled and loaded in the
engine, and is not installed if that fails. A module that is already installed under the name is replaced
atomically. ./NAME is always a folder. NAME is the gallery's module if there is no such folder with a module, or if it
is one of ${FIRST_NAMES.join(", ")}. Only those are replaced by --all.

Examples:
  lux9 translator install
  lux9 translator install shout.ts --mesh
  lux9 translator install clean.py
  lux9 translator install jq csv2json
  lux9 translator install ./build/tool.wasm --name tidy
  lux9 translator install --all`)
    .action(async (what: string[], options: Options) => {
      await using engine = localEngine(homeOf(options.home));
      await installAll(what, options, engine);
    });
}

export async function installAll(
  what: string[],
  { name, all, mesh, ...options }: Options,
  engine: WasmEngine,
): Promise<void> {
  const wanted = all ? [...what, ...GALLERY] : what.length === 0 ? ["."] : what;
  if (name !== undefined && wanted.length > 1) {
    throw new Exit("usage", `--name ${name} works with one module, not with ${wanted.length}`);
  }
  if (name !== undefined) asUsage(() => checkName(name));
  // Check all modules first, so that one bad module installs none.
  const checked = [];
  for (const [i, one] of wanted.entries()) {
    const isByAll = all === true && i >= what.length;
    const mayBeOwn = !FIRST_NAMES.includes(one);
    const isOwnFolder = mayBeOwn && !isByAll && existsSync(join(one, WASM));
    const isBuiltIn = isGalleryName(one) && !isOwnFolder;
    const files = await currentModule(isBuiltIn ? galleryFolder(one) : one, engine);
    const as = name ?? files.name;
    checked.push({
      files,
      as,
      isBuiltIn,
      manifest: await checkForInstall(files, as),
      yields: isByAll && mayBeOwn,
    });
    // Loading writes compiled code into the home.
    if (!isBuiltIn && !options.dryRun) await tryLoading(files, engine);
  }
  await using tree = await connectToNode(options);
  for (const { as } of mesh ? checked : []) await askPublishers(tree, "publish", as, true);
  let hasFailed = false;
  for (const { files, as, isBuiltIn, manifest, yields } of checked) {
    if (
      yields && (await modulesOf(tree)).get(as) === "installed" &&
      (await statusOf(tree, as)).hash !== files.hash
    ) {
      print(
        `${as} was kept: another module is installed under that name. "lux9 translator rm ${as}" removes it`,
      );
      continue;
    }
    if (options.dryRun) {
      await previewInstall(tree, as, files.hash);
      if (mesh) would([`publish ${as} to the nodes that trust this one`]);
      continue;
    }
    await install(tree, as, files, manifest);
    await reportInstalled(tree, as, files.hash);
    if (!isBuiltIn && isGalleryName(as)) {
      note(
        `It takes the place of the built-in ${as}, also in recipes. "lux9 translator rm ${as}" brings that back`,
      );
    }
    if (!mesh) continue;
    const deliveries = await askPublishers(tree, "publish", as);
    const isRefused = deliveries.some(({ state }) => state === "kept" || state === "old");
    if (!printDeliveries(deliveries, "node") || isRefused) hasFailed = true;
  }
  if (hasFailed) throw new Exit("failed", "");
}

export async function previewInstall(tree: Tree, name: string, hash: string): Promise<void> {
  await requireUnpinned(tree, name);
  const kind = (await modulesOf(tree)).get(name);
  would([
    `${
      kind ? `replace the ${kind} translator ${name} by` : `install the translator ${name} with`
    } sha256 ${hash}`,
  ]);
}

export async function reportInstalled(tree: Tree, name: string, wanted: string): Promise<void> {
  // Read it back from the node, to prove that it is installed.
  const { version, hash, size, requests, grants } = await statusOf(tree, name);
  if (hash !== wanted) {
    throw new Exit(
      "failed",
      `${name} was replaced by somebody else at the same time: its hash is ${hash}, not ${wanted}`,
    );
  }
  print(`${name} ${visible(version)}: ${bytesText(size)}, sha256 ${hash}`);
  if (requests.length > grants.length) {
    print(`  It requests permissions beyond its input: lux9 translator allow ${name} shows them`);
  }
}
