/** Makes a module of TypeScript or JavaScript. Deno checks the types and fetches the packages, and esbuild joins them. */
import { dirname, join, relative } from "node:path";
import { exists, ignoreErrno, isWithin, NineError } from "../../../os/mod.ts";
import { scriptModule } from "../../script/mod.ts";
import { bundlerCache } from "./bundler_cache.ts";
import { BundlerDeno, type RunTool } from "./bundler_deno.ts";
import { declarationsImport, typeOf, writeDeclarations, writeLoneConfig } from "./declarations.ts";
import { placesOf } from "./places.ts";
import { mayNeedInference, onlyLacksAnnotations, withOwnAdvice } from "./diagnostics.ts";
import { reportGaps, reportReduced } from "./gaps.ts";
import { patchWarning } from "./left_out_patches.ts";
import { link, LinkFailure } from "./link.ts";
import { importMapFlags } from "./import_map.ts";
import { foldersUpFrom, ProjectPackages } from "./project_packages.ts";
import { installPolyfills } from "./polyfills.ts";
import { POLYFILL, REMOTE } from "./resolver.ts";

const CONFIGS = ["deno.json", "deno.jsonc", "tsconfig.json"];

interface BundleOptions {
  /** The folder is no project. */
  readonly isAlone?: boolean;
  readonly onOutput?: (bytes: Uint8Array) => void;
}

/** Checks the types, and gives the bytes of module.wasm. They name no path of this machine. `inputs` are the local files that it has read. */
export async function bundle(
  folder: string,
  script: string,
  run: RunTool,
  { isAlone = false, onOutput = (bytes) => void Deno.stderr.writeSync(bytes) }: BundleOptions,
): Promise<{ bytes: Uint8Array<ArrayBuffer>; exports: string[]; inputs: string[] }> {
  const parameters = isAlone ? [] : await writeDeclarations(folder);
  await using work = new AsyncDisposableStack();
  const cache = await bundlerCache(Deno.env, work);
  const temporary = await Deno.makeTempDir({ dir: cache, prefix: "bundle-" });
  work.defer(() => Deno.remove(temporary, { recursive: true }));
  const deno = await BundlerDeno.of(folder, run, cache, temporary);
  const home = await Deno.realPath(folder);
  const project = await ProjectPackages.of(home);
  const imports = isAlone ? { ...project.imports, ...await declarationsImport(folder) } : {};
  const flags = isAlone
    ? ["--no-lock", `--config=${await writeLoneConfig(temporary, imports)}`]
    : await importMapFlags(project, temporary);
  const print = (text: string) => text === "" ? undefined : onOutput(new TextEncoder().encode(text));
  const failure = () => new NineError("EIO", `${join(folder, script)} could not be built`);

  let checked = await deno.run("check", ...flags, `./${script}`);
  if (!checked.isDone && isAlone && mayNeedInference(checked.printed)) {
    await writeLoneConfig(temporary, imports, { noImplicitAny: true });
    checked = await deno.run("check", ...flags, `./${script}`);
    if (onlyLacksAnnotations(checked.printed)) checked = { isDone: true, printed: "" };
  }
  print(withOwnAdvice(checked.printed, project));
  if (!checked.isDone) throw failure();

  // The packages are in npm/REGISTRY/NAME/VERSION. Comments and names in the bundle have these paths too.
  const packages = new RegExp(`${RegExp.escape(relative(home, join(cache, "npm")))}/[^/]+/`, "g");
  const graph = await deno.graph(...flags, `./${script}`);
  const { code, map, exports, gaps, reducedPackages, installFailure, inputs, unusedPatches } = await link({
    home,
    temporary,
    graph,
    project,
    config: isAlone ? "{}" : await compilerConfig(home),
    installPolyfills: () => installPolyfills(deno, temporary),
  }).catch((thrown) => {
    if (!(thrown instanceof LinkFailure)) throw thrown;
    print(thrown.message.replace(packages, "npm:"));
    throw failure();
  });
  print(reportGaps(gaps, installFailure));
  print(reportReduced(reducedPackages));
  print(unusedPatches.map(patchWarning).join(""));
  const files = map.sources.map((source) =>
    decodeURIComponent(source).replace(packages, "npm:").replace(new RegExp(`^${REMOTE}:`), "")
      .replace(/^(.*\/)?node_modules\//, "npm:")
  );
  const text = code.replace(packages, "npm:");
  const types = parameters.flatMap((one) => typeOf(one) === "string" ? [] : [[one.name, typeOf(one)]]);
  const bytes = scriptModule(
    text,
    Object.fromEntries(types),
    placesOf(files, map.mappings, `${POLYFILL}:unavailable`, `${POLYFILL}:fs`),
  ).slice();
  const configs = foldersUpFrom(home).flatMap((parent) => CONFIGS.map((name) => join(parent, name)));
  return {
    bytes,
    exports,
    inputs: [...inputs.filter((path) => !isWithin(path, cache)), ...configs.filter((path) => exists(path))],
  };
}

/** The text of the nearest file with `compilerOptions`, in a folder or above it. */
async function compilerConfig(folder: string): Promise<string> {
  for (const name of CONFIGS) {
    const text = await ignoreErrno(["ENOENT", "EACCES"], Deno.readTextFile(join(folder, name)));
    // Deno's own mode for JSX gives the same elements as the usual one, which esbuild knows.
    if (text?.includes('"compilerOptions"')) return text.replace('"precompile"', '"react-jsx"');
  }
  return folder === "/" ? "{}" : await compilerConfig(dirname(folder));
}
