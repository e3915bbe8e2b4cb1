import { basename, dirname, resolve } from "node:path";
import { z } from "zod";
import { absoluteMap, IMPORT_MAP, type ImportMap } from "./import_maps.ts";
import { LUX9_IMPORTS } from "./installation.ts";
import { DENO_CONFIGS, DENO_LOCK, isWorkspace, nearestFile, projectAround } from "./project.ts";
import { readConfig, readJson } from "./read_json.ts";
import { Resolver } from "./resolver.ts";

const CONFIG = IMPORT_MAP.extend({ importMap: z.string().optional() });

/** Runs `deno test` in a server's folder, with the same imports as the running server has. Returns whether the tests passed. */
export async function runDenoTests(
  folder: string,
  downloads: string,
  flags: readonly string[],
): Promise<boolean> {
  const project = await projectAround(folder);
  await using resolver = await Resolver.open(downloads, project);
  const own = await ownImports(folder);
  // In a file: Deno panics when it merges a workspace's imports into a map from a data: URL.
  const map = resolve(downloads, "import_map.json");
  await Deno.writeTextFile(map, JSON.stringify({ ...own, imports: { ...own.imports, ...LUX9_IMPORTS } }));
  const words = ["-A", `--import-map=${map}`, ...flags];
  // Deno keeps the project's deno.lock up to date. A project that another tool locks must not get a second lock file.
  if (project?.lockFile && basename(project.lockFile) !== DENO_LOCK) {
    await resolver.takeLockOf(project);
    words.push(`--lock=${resolver.lockFile}`);
  }
  // Deno would colour a pipe too.
  const env = Deno.stdout.isTerminal() ? undefined : { NO_COLOR: "1" };
  return (await resolver.command("test", [...words, "."], project, { cwd: folder, env }).spawn().status)
    .success;
}

/** The imports of deno.json, which the flag for Lux9's modules would otherwise replace. In a workspace, it replaces the root's. */
async function ownImports(folder: string): Promise<ImportMap> {
  const nearest = nearestFile(folder, DENO_CONFIGS);
  const above = nearest && nearestFile(resolve(nearest, "../.."), DENO_CONFIGS);
  const files = [above && await isWorkspace(dirname(above)) ? above : undefined, nearest];
  const [root, own] = await Promise.all(files.map(importsIn));
  return { imports: { ...root?.imports, ...own?.imports }, scopes: { ...root?.scopes, ...own?.scopes } };
}

async function importsIn(file: string | undefined): Promise<ImportMap | undefined> {
  const config = file && await readConfig(CONFIG, file);
  if (!config) return undefined;
  if (config.importMap !== undefined) {
    const other = resolve(dirname(file), config.importMap);
    return absoluteMap(await readJson(IMPORT_MAP, other) ?? config, other);
  }
  // In deno.json, a package's name also stands for its subpaths.
  for (const [name, target] of Object.entries(config.imports)) {
    if (/^npm:.*[^/]$/.test(target)) config.imports[`${name}/`] ??= `${target.replace(/^npm:\/?/, "npm:/")}/`;
  }
  return absoluteMap(config, file);
}
