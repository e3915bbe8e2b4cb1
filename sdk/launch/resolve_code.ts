import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { exists, NineError } from "../../os/mod.ts";
import { type ImportMap, importMapFlag, readImports } from "./import_maps.ts";
import { LUX9_IMPORTS } from "./installation.ts";
import { findArchives, LOCK, type Lock, LOCK_FILE, lockOfOnly } from "./lock.ts";
import { type Project, projectAround } from "./project.ts";
import { readJson } from "./read_json.ts";
import { oneLine, Resolver } from "./resolver.ts";

/** All that a module needs to run. */
export interface Resolved {
  /** The module itself is the first. */
  readonly files: readonly string[];
  /** Absent if it has no bare imports. */
  readonly importMap?: ImportMap;
  /** Absent if it has no npm packages. */
  readonly lock?: Lock;
  readonly packages: readonly NpmPackage[];
}

/** The parts of `deno info --json` that are used here. */
interface Graph {
  readonly roots: readonly string[];
  readonly modules: readonly Module[];
  readonly redirects: Readonly<Record<string, string>>;
  readonly npmPackages?: Readonly<Record<string, NpmPackage>>;
}
interface Module {
  readonly specifier: string;
  readonly error?: string;
  readonly dependencies?: readonly Dependency[];
  readonly npmPackage?: string;
}
interface Dependency {
  /** As it stands in the source. */
  readonly specifier: string;
  /** Absent for an import of types alone. */
  readonly code?: {
    readonly specifier?: string;
    readonly span: { readonly start: { readonly line: number } };
  };
}
export interface NpmPackage {
  readonly name: string;
  readonly dependencies: readonly string[];
  /** Its folder. A package for another platform is not downloaded. */
  readonly localPath: string;
}

/** Lux9's own modules are not part of the server, so empty ones stand for them. */
const STAND_INS = Object.fromEntries(
  Object.keys(LUX9_IMPORTS).map((name) => [name, "data:text/javascript,"]),
);
const NOT_BARE = /^(\.{0,2}\/|\w+:)/;

/**
 * Follows a module's imports, and fetches its npm packages into `downloads`. No code of the module or of a package runs. Throws
 * EINVAL with the line of the import that cannot work. For a module from a registry, only the map and lock in its `packageFolder`
 * count: a stranger's deno.json or .npmrc must not direct the node's requests.
 */
export async function resolveCode(
  modulePath: string,
  downloads: string,
  packageFolder?: string,
): Promise<Resolved> {
  const project = packageFolder ? undefined : await projectAround(dirname(modulePath));
  await using resolver = await Resolver.open(downloads, project);
  const url = pathToFileURL(modulePath).href;
  if (packageFolder) return await resolvePackage(url, packageFolder, resolver);
  // Most servers need nothing from their project, and so are spared the time for reading it.
  const isLocked = project?.lockFile !== undefined;
  const plain = importMapFlag(undefined, STAND_INS);
  const graph = await graphOf(resolver, [plain, ...isLocked ? ["--no-npm"] : [], url]);
  const specifiers = graph.modules.flatMap(codeImports).map(({ specifier }) => specifier);
  const hasBare = specifiers.some((one) => !NOT_BARE.test(one));
  const needsLock = isLocked && graph.modules.some(({ specifier }) => specifier.startsWith("npm:"));
  if (!project || !hasBare && !needsLock) return await follow(graph, resolver);
  await resolver.takeLockOf(project);
  return await follow(await graphOf(resolver, [url], project), resolver);
}

async function resolvePackage(url: string, folder: string, resolver: Resolver): Promise<Resolved> {
  const words = [importMapFlag(await readImports(folder), STAND_INS), url];
  const attempt = async () => follow(await graphOf(resolver, words), resolver);
  const lock = await readJson(LOCK, join(folder, LOCK_FILE));
  if (lock === undefined) return await attempt();
  await Deno.writeTextFile(resolver.lockFile, JSON.stringify(lock));
  // A failure with another cause comes again.
  const resolved = await attempt().catch(() => findArchives(lock, resolver).then(attempt));
  if (isDeepStrictEqual(resolved.lock?.npm, lock.npm)) return resolved;
  throw new NineError(
    "EINVAL",
    `The package's ${LOCK_FILE} does not match its imports: it must be published again`,
  );
}

async function graphOf(resolver: Resolver, words: readonly string[], project?: Project): Promise<Graph> {
  return JSON.parse(await resolver.run("info", ["--json", ...words], project));
}

async function follow(
  { roots, redirects, npmPackages = {}, ...graph }: Graph,
  resolver: Resolver,
): Promise<Resolved> {
  const modules = new Map(graph.modules.map((module) => [module.specifier, module]));
  const needed = new Set(roots);
  const ids = new Set<string>();
  let importMap: ImportMap | undefined;
  for (const url of needed) {
    const module = modules.get(url)!;
    if (module.error !== undefined) throw new NineError("EINVAL", oneLine(module.error));
    for (const { specifier, code } of codeImports(module)) {
      const target = code!.specifier ?? "";
      const found = modules.get(redirects[target] ?? target);
      const fault = faultOf(specifier, target, found?.error);
      if (fault !== undefined) {
        const place = `${fileURLToPath(url)}:${code!.span.start.line + 1}`;
        throw new NineError("EINVAL", `${place}: cannot import ${JSON.stringify(specifier)}: ${fault}`);
      }
      if (target.startsWith("file:")) needed.add(target);
      if (found?.npmPackage) ids.add(found.npmPackage);
      const key = NOT_BARE.test(specifier) ? new URL(specifier, url).href : specifier;
      if (key === target) continue;
      importMap ??= { imports: {}, scopes: {} };
      // In a workspace, one name can mean several things.
      if ((importMap.imports[key] ??= target) !== target) (importMap.scopes[url] ??= {})[key] = target;
    }
  }
  for (const id of ids) for (const dependency of npmPackages[id].dependencies) ids.add(dependency);
  const lock = ids.size === 0 ? undefined : lockOfOnly((await readJson(LOCK, resolver.lockFile))!, ids);
  const packages = [...ids].map((id) => npmPackages[id]);
  // `deno info` does not report a failed download. `deno cache` does, and knows which packages this platform needs.
  if (packages.some(({ localPath }) => !exists(localPath))) {
    await resolver.run("cache", Object.keys(lock!.specifiers));
  }
  return {
    files: [...new Set([...needed].map((url) => fileURLToPath(url)))],
    importMap,
    lock,
    packages,
  };
}

function codeImports({ dependencies = [] }: Module): Dependency[] {
  return dependencies.filter(({ specifier, code }) =>
    code !== undefined && !Object.hasOwn(LUX9_IMPORTS, specifier) && !specifier.startsWith("node:")
  );
}

function faultOf(specifier: string, target: string, error: string | undefined): string | undefined {
  if (target.startsWith("jsr:")) {
    return `use JSR's npm package, ${target.replace(/^jsr:\/?@([^/]+)\//, "npm:@jsr/$1__")}`;
  }
  if (/^(\/|file:)/.test(specifier) || !/^(file|npm|node):/.test(target)) {
    return 'a server imports "lux9", relative paths, node:NAME, npm:NAME, and the names that its deno.json or package.json gives to those';
  }
  return error && oneLine(error);
}
