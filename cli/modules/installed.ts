import { parseDocument } from "yaml";
import { Errno, errnoName, errnoOf, NineError, reasonOf, type Tree } from "../../9p/mod.ts";
import { parseManifest } from "../../translators/manifest/mod.ts";
import {
  BUILT_IN,
  checkName,
  exists,
  noTranslators,
  notThere,
  TRANSLATORS,
} from "../../faces/client/modules/mod.ts";
import { readErrors } from "../../faces/client/control/mod.ts";
import { escapeLines } from "../../lib/escape.ts";
import { removeTree } from "../tree_paths.ts";
import { MANIFEST, type ModuleFiles, WASM } from "./module_files.ts";
import { wasmShape } from "./wasm_shape.ts";

/**
 * What is checked before anything is sent: that the engine could run the module, and that its manifest is one under the
 * name that it is to have. Gives the text to install, undefined where there is none.
 */
export async function checkForInstall(files: ModuleFiles, name: string): Promise<string | undefined> {
  checkName(name);
  await wasmShape(files.bytes, files.path);
  if (files.manifestText === undefined || files.manifest.name === name) return files.manifestText;
  const document = parseDocument(files.manifestText);
  document.set("name", name);
  const text = document.toString({ lineWidth: 0 });
  parseManifest(text, MANIFEST);
  return text;
}

/**
 * Puts a module that was checked into the tree. Each file is written under another name and then renamed, so that nobody
 * finds a part of one; what was installed under the name is replaced.
 */
export async function install(
  tree: Tree,
  name: string,
  { bytes }: ModuleFiles,
  manifest: string | undefined,
): Promise<void> {
  const folder = `${TRANSLATORS}/${name}`;
  try {
    await tree.mkdir(folder, 0o755);
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT) throw noTranslators();
    if (errnoOf(thrown) !== Errno.EEXIST) throw await withReason(tree, folder, thrown);
  }
  // The manifest first: without its module it is nothing, and the old module has what it asks for in either case.
  if (manifest !== undefined) await put(tree, `${folder}/${MANIFEST}`, new TextEncoder().encode(manifest));
  await put(tree, `${folder}/${WASM}`, bytes);
  if (manifest === undefined) await removeIfThere(tree, `${folder}/${MANIFEST}`);
}

async function put(tree: Tree, path: string, bytes: Uint8Array): Promise<void> {
  // No name of a module's own file, and none that two installers share.
  const temporary = `${path}.${crypto.randomUUID().slice(0, 8)}.tmp`;
  try {
    await tree.writeFile(temporary, bytes, 0o644);
    await tree.rename(temporary, path);
  } catch (thrown) {
    await tree.remove(temporary).catch(() => {});
    throw await withReason(tree, temporary, thrown);
  }
}

/** Removes an installed module with all that is in its folder; whether a built-in one takes its place. */
export async function uninstall(tree: Tree, name: string): Promise<boolean> {
  checkName(name);
  const folder = `${TRANSLATORS}/${name}`;
  if (!await exists(tree, `${folder}/${WASM}`)) {
    if (!await exists(tree, `${BUILT_IN}/${name}`)) throw await notThere(tree, name);
    throw new NineError(
      "EPERM",
      `${name} comes with lux9 and cannot be removed: to replace it, install another module under the same name`,
    );
  }
  try {
    // It first: what the node shows beside it goes with it.
    await tree.remove(`${folder}/${WASM}`);
    await removeTree(tree, folder);
  } catch (thrown) {
    throw await withReason(tree, folder, thrown);
  }
  return await exists(tree, `${BUILT_IN}/${name}`);
}

async function removeIfThere(tree: Tree, path: string): Promise<void> {
  try {
    await tree.remove(path);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
  }
}

/** What the node has against it, where it tells; the errno's own words where not. */
async function withReason(tree: Tree, path: string, thrown: unknown): Promise<NineError> {
  const code = errnoName(errnoOf(thrown));
  const errors = await readErrors(tree).catch(() => []);
  const found = errors.findLast((error) => error.code === code && error.path?.startsWith(TRANSLATORS));
  return new NineError(
    errnoOf(thrown),
    `${path}: ${found ? escapeLines(found.reason) : reasonOf(thrown)}`,
  );
}
