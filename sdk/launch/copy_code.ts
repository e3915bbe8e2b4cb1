import { createHash } from "node:crypto";
import { dirname, join, relative } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { jsonBytes } from "../../lib/json.ts";
import { errnoOf, isWithin, NineError, replaceFile } from "../../os/mod.ts";
import { IMPORTS_FILE, withUrls } from "./import_maps.ts";
import { LOCK_FILE } from "./lock.ts";
import {
  type DenoFolders,
  inheritDownloads,
  keepPackages,
  linkPackages,
  lockedFolders,
} from "./locked_packages.ts";
import { makeCache } from "./make_cache.ts";
import { resolveCode, type Resolved } from "./resolve_code.ts";

/** The folders of one server. All its versions without a lock file share `cache` and `packages`. */
export interface ServerFolders extends DenoFolders {
  readonly downloads: string;
  readonly locked: string;
}

export interface Code {
  /** The path of the module's copy. */
  readonly module: string;
  /** SHA-256 of the names and contents of the files, in hex. */
  readonly digest: string;
}

const CODE_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Copies a module and the files that it imports into a folder, durably, and locks its npm packages. The copy then runs without
 * a network, whatever happens to the original. Makes the folders that are missing. After a failure the caller removes `into`.
 * An import from outside `packageFolder` is refused: the copy would give a stranger's code a file of this machine.
 */
export async function copyCode(
  modulePath: string,
  into: string,
  folders: ServerFolders,
  packageFolder?: string,
): Promise<Code> {
  await checkIsFile(modulePath);
  await inheritDownloads(folders.packages, folders.downloads);
  const resolved = await resolveCode(modulePath, folders.downloads, packageFolder);
  const outside = resolved.files.find((file) => !isWithin(file, packageFolder ?? "/"));
  if (outside) throw new NineError("EPERM", `${modulePath} imports ${outside}, which is not in its package`);
  const code = await writeCode(resolved, commonFolder(resolved.files), into);
  const locked = await lockedFolders(into, folders.locked);
  await Promise.all(
    locked ? [keepPackages(resolved.packages, locked), linkPackages(locked)] : [makeCache(folders.cache)],
  );
  return code;
}

/** Writes the files by their paths below `top`, and their import map and lock file. None of them names this machine. */
export async function writeCode(
  { files, importMap, lock }: Resolved,
  top: string,
  into: string,
): Promise<Code> {
  const hash = createHash("sha256");
  async function write(name: string, bytes: Uint8Array): Promise<void> {
    hash.update(`${name}\0${bytes.byteLength}\0`).update(bytes);
    await replaceFile(join(into, name), bytes);
  }
  let total = 0;
  for (const file of files) {
    total += await checkIsFile(file);
    if (total > CODE_BYTES_MAX) {
      throw new NineError(
        "EFBIG",
        `${files[0]} and its imports exceed ${CODE_BYTES_MAX} bytes: grant data as a folder`,
      );
    }
    const name = relative(top, file);
    if (name === IMPORTS_FILE || name === LOCK_FILE) {
      throw new NineError(
        "EINVAL",
        `The server imports ${file}, but Lux9 writes a file of that name: rename it`,
      );
    }
    await write(name, await Deno.readFile(file));
  }
  const relativeUrl = (text: string) =>
    text.startsWith("file:") ? `.${pathToFileURL(`/${relative(top, fileURLToPath(text))}`).pathname}` : text;
  if (importMap) await write(IMPORTS_FILE, jsonBytes(withUrls(importMap, relativeUrl)));
  if (lock) await write(LOCK_FILE, jsonBytes(lock));
  return { module: join(into, relative(top, files[0])), digest: hash.digest("hex") };
}

/** Returns the file's size. */
async function checkIsFile(path: string): Promise<number> {
  const { isFile, size } = await Deno.stat(path).catch((thrown) => {
    throw new NineError(errnoOf(thrown), `Cannot read the module ${path} on the node's machine`);
  });
  if (!isFile) throw new NineError("EINVAL", `${path} is not a file: name a module, such as main.ts`);
  return size;
}

function commonFolder(files: readonly string[]): string {
  let folder = dirname(files[0]);
  while (folder !== "/" && files.some((file) => !file.startsWith(`${folder}/`))) folder = dirname(folder);
  return folder;
}
