import { createHash } from "node:crypto";
import { basename, dirname, join, resolve } from "node:path";
import { MODULE_BYTES_MAX } from "../../../translators/library/mod.ts";
import { ignoreErrno, NineError, statIfThere } from "../../../os/mod.ts";
import { defaultManifest, type Manifest, NAME, parseManifest } from "../../../translators/manifest/mod.ts";
import { yamlText } from "../../../lib/yaml/mod.ts";

export const WASM = "module.wasm";
export const MANIFEST = "manifest.yaml";
/** No manifest that `parseManifest` takes is longer. */
const MANIFEST_BYTES_MAX = 256 * 1024;

const statOf = (path: string) => ignoreErrno(["ENOENT", "ENOTDIR"], Deno.stat(path));

/** A module as it stands on this machine: its folder, or a `.wasm` alone. */
export interface ModuleFiles {
  readonly name: string;
  /** Of the `.wasm`, or of a script that was built in memory. */
  readonly path: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** SHA-256, hex. */
  readonly hash: string;
  readonly manifest: Manifest;
  /** The text of `manifest.yaml`, where there is one. */
  readonly manifestText: string | undefined;
}

/**
 * Reads a `.wasm` file, or a folder with `module.wasm` and an optional `manifest.yaml`. Throws ENOENT, EFBIG, or the
 * reason why it is invalid.
 */
export async function readModuleFiles(path: string): Promise<ModuleFiles> {
  const isFolder = (await statOf(path))?.isDirectory;
  const wasm = isFolder ? join(path, WASM) : path;
  const info = await statOf(wasm);
  if (!info?.isFile) {
    const advice = isFolder ? `: build it with "lux9 translator build ${path}"` : "";
    throw new NineError("ENOENT", `The module ${wasm} does not exist${advice}`);
  }
  if (info.size > MODULE_BYTES_MAX) {
    throw new NineError("EFBIG", `${wasm} has ${info.size} bytes; the limit is ${MODULE_BYTES_MAX}`);
  }
  const bytes = await Deno.readFile(wasm);
  // A manifest belongs only to `module.wasm`, not to other modules in its folder.
  const manifestText = basename(wasm) === WASM
    ? await readManifest(join(dirname(wasm), MANIFEST))
    : undefined;
  return moduleFrom(wasm, bytes, manifestText);
}

export function moduleFrom(
  wasm: string,
  bytes: Uint8Array<ArrayBuffer>,
  manifestText: string | undefined,
): ModuleFiles {
  const hash = createHash("sha256").update(bytes).digest("hex");
  const manifest = manifestText === undefined
    ? defaultManifest(nameFrom(wasm))
    : parseManifest(manifestText, join(dirname(wasm), MANIFEST));
  return { name: manifest.name, path: wasm, bytes, hash, manifest, manifestText };
}

/** Whether the path names a source file that lux9 builds by itself. */
export function isScriptFile(path: string): boolean {
  return /\.(m?[jt]s|py)$/.test(path) && !statIfThere(path)?.isDirectory;
}

/** The default name, from the file or its folder. `--name` overrides it. */
export function nameFrom(wasm: string): string {
  const file = basename(wasm) === WASM
    ? basename(dirname(resolve(wasm)))
    : basename(wasm).replace(/\.(wasm|m?[jt]s|py)$/, "");
  const name = file.toLowerCase().replace(/[^a-z0-9-]+/g, "-").replace(/^[^a-z]+/, "").slice(0, 32);
  return NAME.test(name) ? name : "module";
}

async function readManifest(path: string): Promise<string | undefined> {
  const info = await statOf(path);
  if (!info) return undefined;
  if (info.size > MANIFEST_BYTES_MAX) {
    throw new NineError(
      "EFBIG",
      `${path} has ${info.size} bytes, a manifest has at most ${MANIFEST_BYTES_MAX}`,
    );
  }
  return yamlText(await Deno.readFile(path));
}
