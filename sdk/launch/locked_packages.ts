/**
 * Each lock file has a folder with exactly its npm packages, so that no later download changes a version or its measurement. The
 * files are hard links to the downloads. A server cannot read those: the registry's answers there may contain credentials.
 */
import { createHash } from "node:crypto";
import { rm } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { exists, ignoreErrno } from "../../os/mod.ts";
import { LOCK_FILE } from "./lock.ts";
import { makeCache } from "./make_cache.ts";
import type { NpmPackage } from "./resolve_code.ts";

/** The folders in which a server's process finds its packages and compiled code. */
export interface DenoFolders {
  /** The process's DENO_DIR. The process writes its compiled code there, and starts three times as fast when it finds it. */
  readonly cache: string;
  /** The npm packages, in its folder `npm`. Only the node writes there. */
  readonly packages: string;
}

export interface LockedFolders extends DenoFolders {
  /** It holds the other two. */
  readonly top: string;
  readonly lockFile: string;
}

/** Deno looks for packages below the name of their registry. This one stands for whichever they came from. */
export const LOCKED_REGISTRY = "packages.invalid";
const FILES_AT_ONCE = 16;

/** The folders for a version's lock file, below `locked`. Undefined if the version has none. */
export async function lockedFolders(version: string, locked: string): Promise<LockedFolders | undefined> {
  const lockFile = join(version, LOCK_FILE);
  const lock = await ignoreErrno(["ENOENT"], Deno.readFile(lockFile));
  if (lock === undefined) return undefined;
  const top = join(locked, createHash("sha256").update(lock).digest("hex").slice(0, 32));
  return { top, lockFile, cache: join(top, "cache"), packages: join(top, "packages") };
}

export async function keepPackages(packages: readonly NpmPackage[], folders: DenoFolders): Promise<void> {
  await makeWhole(folders.packages, async (draft) => {
    for (const { name, localPath } of packages.filter(({ localPath }) => exists(localPath))) {
      // Deno encodes a name with capitals as one folder.
      const folder = name === name.toLowerCase() ? name : basename(dirname(localPath));
      const into = join(draft, "npm", LOCKED_REGISTRY, folder);
      // A package that is used with several sets of peers has the folders VERSION, VERSION_1 and so on.
      const version = basename(localPath).replace(/_\d+$/, "");
      let copy = version;
      for (let i = 1; exists(join(into, copy)); i++) copy = `${version}_${i}`;
      await linkTree(localPath, join(into, copy));
    }
  });
}

/** Takes over the packages that Lux9 0.3.0 has stored in the home, so that the first swap after an upgrade needs no network. */
export async function inheritDownloads(packages: string, downloads: string): Promise<void> {
  const old = join(packages, "npm");
  if (exists(old)) await makeWhole(join(downloads, "npm"), (draft) => linkTree(old, draft));
}

/** Deno looks for packages in its DENO_DIR. The node must not write them into a folder where the server can plant links. */
export async function linkPackages({ cache, packages }: DenoFolders): Promise<void> {
  const link = join(cache, "npm");
  await makeCache(cache);
  // Relative, so that the home can be moved.
  const text = relative(cache, join(packages, "npm"));
  if (await Deno.readLink(link).catch(() => undefined) === text) return;
  await ignoreErrno(["ENOENT"], Deno.remove(link, { recursive: true }));
  await ignoreErrno(["EEXIST"], Deno.symlink(text, link));
}

/** Makes a folder unless it exists. It appears only when it is full. */
async function makeWhole(folder: string, fill: (draft: string) => Promise<void>): Promise<void> {
  if (exists(folder)) return;
  await Deno.mkdir(dirname(folder), { recursive: true, mode: 0o700 });
  const draft = await Deno.makeTempDir({ dir: dirname(folder), prefix: "draft-" });
  try {
    await fill(draft);
    await ignoreErrno(["ENOTEMPTY", "EEXIST"], Deno.rename(draft, folder));
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

async function linkTree(from: string, to: string): Promise<void> {
  await Deno.mkdir(to, { recursive: true });
  const entries = await Array.fromAsync(Deno.readDir(from));
  await mapConcurrently(entries.filter(({ isFile }) => isFile), FILES_AT_ONCE, ({ name }) =>
    // Not every file system has hard links.
    Deno.link(join(from, name), join(to, name)).catch(() => Deno.copyFile(join(from, name), join(to, name))));
  for (const { name, isDirectory } of entries) {
    if (isDirectory) await linkTree(join(from, name), join(to, name));
  }
}
