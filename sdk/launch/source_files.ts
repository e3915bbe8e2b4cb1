import { fileURLToPath, pathToFileURL } from "node:url";
import { denoEnvironment, npmSettings } from "../../lib/registries/mod.ts";
import { denoPath, NineError } from "../../os/mod.ts";
import { fetchingEnv, LUX9_IMPORTS, PLAIN_FLAGS } from "./installation.ts";

/** The parts of `deno info --json` that are used here. */
interface Graph {
  readonly roots: readonly string[];
  readonly modules: readonly Module[];
}
interface Module {
  readonly specifier: string;
  readonly error?: string;
  readonly dependencies?: readonly Dependency[];
}
interface Dependency {
  /** As it stands in the source. */
  readonly specifier: string;
  /** Absent for an import of types alone. */
  readonly code?: {
    readonly specifier?: string;
    readonly span: { readonly start: { readonly line: number } };
  };
  readonly npmPackage?: string;
}

const RESOLVE_MS_MAX = 120_000;
const PINNED = /^npm:\/?(@[^/@]+\/)?[^/@]+@\d+\.\d+\.\d+([-+][\w.+-]+)?(\/|$)/;

/**
 * The files that a module needs to run, itself first. Its npm packages are fetched into `packagesFolder`. No code of the
 * module or of a package runs. Throws ENOENT or EINVAL with the line of the import that cannot work.
 */
export async function sourceFiles(modulePath: string, packagesFolder: string): Promise<string[]> {
  const graph = await graphOf(modulePath, packagesFolder);
  const modules = new Map(graph.modules.map((module) => [module.specifier, module]));
  const needed = new Set(graph.roots);
  for (const url of needed) {
    const { error, dependencies = [] } = modules.get(url)!;
    if (error !== undefined) throw new NineError("EINVAL", oneLine(error));
    for (const dependency of dependencies) {
      const { specifier, code } = dependency;
      if (code === undefined || specifier in LUX9_IMPORTS || specifier.startsWith("node:")) continue;
      const fault = faultOf(dependency, modules.get(code.specifier ?? "")?.error);
      if (fault !== undefined) {
        const place = `${fileURLToPath(url)}:${code.span.start.line + 1}`;
        throw new NineError("EINVAL", `${place}: cannot import ${JSON.stringify(specifier)}: ${fault}`);
      }
      if (code.specifier!.startsWith("file:")) needed.add(code.specifier!);
    }
  }
  return [...new Set([...needed].map((url) => fileURLToPath(url)))];
}

function faultOf({ specifier, npmPackage }: Dependency, error: string | undefined): string | undefined {
  if (!/^(\.\.?\/|npm:)/.test(specifier)) {
    return 'a server imports "lux9", relative paths, node:NAME and npm:NAME@1.2.3';
  }
  if (error !== undefined) return oneLine(error);
  if (specifier.startsWith("npm:") && !PINNED.test(specifier)) {
    return `name an exact version, such as npm:${npmPackage ?? "NAME@1.2.3"}`;
  }
}

/** Drops the excerpt of the source from a message of Deno. */
function oneLine(error: string): string {
  return error.split("\n").filter((line) => !/^\s*\d* \|/.test(line)).map((line) => line.trim()).join(" ")
    .replaceAll("file://", "").slice(0, 1000);
}

async function graphOf(modulePath: string, packagesFolder: string): Promise<Graph> {
  // Lux9's own modules are not part of the server, so empty ones stand for them.
  const imports = Object.fromEntries(
    Object.keys(LUX9_IMPORTS).map((name) => [name, "data:text/javascript,"]),
  );
  const importMap = `data:application/json,${encodeURIComponent(JSON.stringify({ imports }))}`;
  await using work = new AsyncDisposableStack();
  const temporary = await Deno.makeTempDir({ dir: packagesFolder, prefix: "settings-" });
  work.defer(() => Deno.remove(temporary, { recursive: true }));
  const settings = await denoEnvironment(await npmSettings(), temporary);
  // The server's process looks for its packages below the name of the installation's registry.
  delete settings.NPM_CONFIG_REGISTRY;
  const signal = AbortSignal.timeout(RESOLVE_MS_MAX);
  const { success, stdout, stderr } = await new Deno.Command(denoPath(), {
    args: ["info", "--json", ...PLAIN_FLAGS, `--import-map=${importMap}`, pathToFileURL(modulePath).href],
    env: { ...settings, ...fetchingEnv(packagesFolder), NO_COLOR: "1" },
    cwd: packagesFolder,
    stdin: "null",
    signal,
  }).output();
  if (success) return JSON.parse(new TextDecoder().decode(stdout));
  const reason = signal.aborted
    ? `the npm registry did not answer within ${RESOLVE_MS_MAX / 1000} s`
    : oneLine(new TextDecoder().decode(stderr));
  throw new NineError("EIO", `Cannot resolve the imports of ${modulePath}: ${reason}`);
}
