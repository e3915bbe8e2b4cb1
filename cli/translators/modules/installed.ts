import { parseDocument } from "yaml";
import { Errno, errnoName, errnoOf, NineError, reasonOf, type Tree } from "../../../9p/mod.ts";
import { type Manifest, parseManifest } from "../../../translators/manifest/mod.ts";
import {
  BUILT_IN,
  checkName,
  exists,
  noTranslators,
  notThere,
  statusOf,
  TRANSLATORS,
} from "../../../faces/client/modules/mod.ts";
import { readErrors } from "../../../faces/client/control/mod.ts";
import { escapeLines } from "../../../lib/text/escape.ts";
import { removeTree } from "../../base/tree_paths.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { MANIFEST, type ModuleFiles, WASM } from "./module_files.ts";
import { wasmShape } from "./wasm_shape.ts";
import { PIN_FILE, PUBLISHER_FILE } from "../../../node/config/schema/package_pins.ts";
import { isComponent, isPythonModule, pythonPartsOf, sectionsOf } from "../../../translators/script/mod.ts";

/** The section that declares a module's exceptions. */
const TAG_SECTION = 13;

/**
 * Checks before installing that the module is a WASI command, and that its manifest is valid under the new name. Returns
 * the manifest's text, if there is one.
 */
export async function checkForInstall(files: ModuleFiles, name: string): Promise<string | undefined> {
  checkName(name);
  await wasmShape(files.bytes, files.path);
  const requires = featuresOf(files.bytes);
  const { tree, inverse, capabilities } = files.manifest;
  if (requires?.includes("components") && (tree || inverse || capabilities.length > 0)) {
    throw new NineError(
      "EINVAL",
      `${files.path} can only be a filter, as all components and Python scripts: remove tree, inverse and capabilities from its manifest`,
    );
  }
  if (!requires && (files.manifestText === undefined || files.manifest.name === name)) {
    return files.manifestText;
  }
  const document = parseDocument(files.manifestText ?? "");
  document.set("name", name);
  if (requires) document.set("requires", requires);
  const text = document.toString({ lineWidth: 0 });
  parseManifest(text, MANIFEST);
  return text;
}

/** The features that the module needs. A node that lacks one refuses the manifest, and keeps the version that it has. */
function featuresOf(wasm: Uint8Array): Manifest["requires"] {
  if (isPythonModule(wasm) && pythonPartsOf(wasm).files) return ["components", "files"];
  if (isComponent(wasm) || isPythonModule(wasm)) return ["components"];
  return sectionsOf(wasm).some(({ id }) => id === TAG_SECTION) ? ["exceptions"] : undefined;
}

/**
 * Installs a checked module, replacing any of that name. Each file is written under a temporary name and renamed, so that
 * no reader sees a partial file.
 */
export async function install(
  tree: Tree,
  name: string,
  { bytes }: ModuleFiles,
  manifest: string | undefined,
): Promise<void> {
  const folder = `${TRANSLATORS}/${name}`;
  await requireUnpinned(tree, name);
  try {
    await tree.mkdir(folder, 0o755);
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT) throw noTranslators();
    if (errnoOf(thrown) !== Errno.EEXIST) throw await withReason(tree, folder, thrown);
  }
  // From now on the name is local, and no publisher replaces it.
  if (await exists(tree, `${folder}/${PUBLISHER_FILE}`)) await tree.remove(`${folder}/${PUBLISHER_FILE}`);
  // The manifest first: without a module it has no effect.
  if (manifest !== undefined) {
    await put(tree, `${folder}/${MANIFEST}`, new TextEncoder().encode(manifest));
  }
  await put(tree, `${folder}/${WASM}`, bytes);
  if (manifest === undefined) await ignoreErrno(["ENOENT"], tree.remove(`${folder}/${MANIFEST}`));
}

async function put(tree: Tree, path: string, bytes: Uint8Array): Promise<void> {
  // The name differs from every file of a module, and between concurrent installers.
  const temporary = `${path}.${crypto.randomUUID().slice(0, 8)}.tmp`;
  try {
    await tree.writeFile(temporary, bytes, 0o644);
    await tree.rename(temporary, path);
  } catch (thrown) {
    await tree.remove(temporary).catch(() => {});
    throw await withReason(tree, temporary, thrown);
  }
}

/** Removes an installed module and its folder. Returns whether a built-in module takes its place. */
export async function uninstall(tree: Tree, name: string, { dryRun = false } = {}): Promise<boolean> {
  checkName(name);
  await requireUnpinned(tree, name);
  const folder = `${TRANSLATORS}/${name}`;
  if (!await exists(tree, `${folder}/${WASM}`)) {
    if (!await exists(tree, `${BUILT_IN}/${name}`)) throw await notThere(tree, name);
    throw new NineError(
      "EPERM",
      `${name} comes with lux9 and cannot be removed: to replace it, install another module under the same name`,
    );
  }
  await requireOwn(tree, name);
  if (dryRun) return false;
  try {
    // The module first: the files that the node generates beside it disappear with it.
    await tree.remove(`${folder}/${WASM}`);
    await removeTree(tree, folder);
  } catch (thrown) {
    throw await withReason(tree, folder, thrown);
  }
  return await exists(tree, `${BUILT_IN}/${name}`);
}

/** The node would fetch a publisher's translator again. */
async function requireOwn(tree: Tree, name: string): Promise<void> {
  const mark = await tree.readText(`${TRANSLATORS}/${name}/${PUBLISHER_FILE}`).then(JSON.parse).catch(() =>
    undefined
  );
  if (!mark?.modules?.includes((await statusOf(tree, name)).hash)) return;
  const node = escapeLines(String(mark.node));
  throw new NineError(
    "EPERM",
    `${name} comes from ${node}: run lux9 translator rm ${name} --mesh there, or lux9 translator untrust ${node} here`,
  );
}

/** The node would put a pinned translator back at its next start. */
export async function requireUnpinned(tree: Tree, name: string): Promise<void> {
  if (!await exists(tree, `${TRANSLATORS}/${name}/${PIN_FILE}`).catch(() => false)) return;
  throw new NineError("EPERM", `${name} is a package of a registry: lux9 registry rm ${name} removes it`);
}

/** The node's reason for refusing, if it gives one; else the errno's text. */
async function withReason(tree: Tree, path: string, thrown: unknown): Promise<NineError> {
  const code = errnoName(errnoOf(thrown));
  const errors = await readErrors(tree).catch(() => []);
  const found = errors.findLast((error) => error.code === code && error.path?.startsWith(TRANSLATORS));
  return new NineError(
    errnoOf(thrown),
    `${path}: ${found ? escapeLines(found.reason) : reasonOf(thrown)}`,
  );
}
