import { dirname, join } from "node:path";
import { z } from "zod";
import { exists } from "../../os/mod.ts";
import { readConfig } from "./read_json.ts";

/** The files by which a module's author has named its dependencies. */
export interface Project {
  /** The nearest folder with a deno.json or package.json. */
  readonly folder: string;
  /** The path of its lock file, which in a workspace is further up. */
  readonly lockFile: string | undefined;
}

export const DENO_CONFIGS = ["deno.json", "deno.jsonc"];
export const DENO_LOCK = "deno.lock";
/** `deno install` converts the others. */
const LOCK_FILES = [DENO_LOCK, "package-lock.json", "pnpm-lock.yaml", "yarn.lock", "bun.lock"];
const WORKSPACE = z.object({ workspace: z.unknown(), workspaces: z.unknown() }).partial();

export async function projectAround(folder: string): Promise<Project | undefined> {
  const config = nearestFile(folder, [...DENO_CONFIGS, "package.json"]);
  if (config === undefined) return undefined;
  const lockFile = nearestFile(dirname(config), LOCK_FILES);
  const isOwn = lockFile && (dirname(lockFile) === dirname(config) || await isWorkspace(dirname(lockFile)));
  return { folder: dirname(config), lockFile: isOwn ? lockFile : undefined };
}

export async function isWorkspace(folder: string): Promise<boolean> {
  for (const name of [...DENO_CONFIGS, "package.json"]) {
    const config = await readConfig(WORKSPACE, join(folder, name));
    if (config?.workspace || config?.workspaces) return true;
  }
  return exists(join(folder, "pnpm-workspace.yaml"));
}

/** The first file with one of these names, in a folder or above it. */
export function nearestFile(folder: string, names: readonly string[]): string | undefined {
  const found = names.map((name) => join(folder, name)).find(exists);
  return found ?? (folder === "/" ? undefined : nearestFile(dirname(folder), names));
}
