import { createHash } from "node:crypto";
import { dirname, join, relative } from "node:path";
import { errnoOf, isWithin, NineError, replaceFile } from "../../os/mod.ts";
import { makeCache } from "./make_cache.ts";
import { sourceFiles } from "./source_files.ts";

/** Two folders of one server, which all its versions share. */
export interface DenoFolders {
  /** The process's DENO_DIR. The process writes its compiled code there, and starts three times as fast when it finds it. */
  readonly cache: string;
  /** The npm packages. Only the node writes there. */
  readonly packages: string;
}

export interface Code {
  /** The path of the module's copy. */
  readonly module: string;
  /** SHA-256 of the names and contents of the files, in hex. */
  readonly digest: string;
}

const CODE_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Copies a module and the files that it imports into a folder, durably, and fetches its npm packages. The copy then runs without
 * a network, whatever happens to the original. Makes the folders that are missing. After a failure the caller removes `into`.
 * An import from outside the folder `within` is refused: the copy would give a stranger's code a file of this machine.
 */
export async function copyCode(
  modulePath: string,
  into: string,
  folders: DenoFolders,
  within = "/",
): Promise<Code> {
  await checkIsFile(modulePath);
  await linkPackages(folders);
  const files = await sourceFiles(modulePath, folders.packages);
  const outside = files.find((file) => !isWithin(file, within));
  if (outside) throw new NineError("EPERM", `${modulePath} imports ${outside}, which is not in its package`);
  const top = commonFolder(files);
  const hash = createHash("sha256");
  let total = 0;
  for (const file of files) {
    total += await checkIsFile(file);
    if (total > CODE_BYTES_MAX) {
      throw new NineError(
        "EFBIG",
        `${modulePath} and its imports exceed ${CODE_BYTES_MAX} bytes: grant data as a folder`,
      );
    }
    const name = relative(top, file);
    const bytes = await Deno.readFile(file);
    hash.update(`${name}\0${bytes.byteLength}\0`).update(bytes);
    await replaceFile(join(into, name), bytes);
  }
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

/** Deno looks for packages in its DENO_DIR. The node must not fetch into a folder where the server can plant links. */
async function linkPackages({ cache, packages }: DenoFolders): Promise<void> {
  const link = join(cache, "npm");
  const target = join(packages, "npm");
  await makeCache(cache);
  await Deno.mkdir(target, { recursive: true, mode: 0o700 });
  // Relative, so that the home can be moved.
  const text = relative(cache, target);
  if (await Deno.readLink(link).catch(() => undefined) === text) return;
  await Deno.remove(link, { recursive: true }).catch(() => {});
  await Deno.symlink(text, link);
}

function commonFolder(files: readonly string[]): string {
  let folder = dirname(files[0]);
  while (folder !== "/" && files.some((file) => !file.startsWith(`${folder}/`))) folder = dirname(folder);
  return folder;
}
