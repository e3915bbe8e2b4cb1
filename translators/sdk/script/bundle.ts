/** Makes a module of TypeScript or JavaScript by `deno bundle`. */
import { join, relative, resolve } from "node:path";
import { denoEnvironment, npmSettings } from "../../../lib/registries/mod.ts";
import { exists, NineError } from "../../../os/mod.ts";
import { scriptModule } from "../../script/mod.ts";
import { bundlerCache } from "./bundler_cache.ts";
import { typeOf, writeDeclarations, writeLoneConfig } from "./declarations.ts";
import { placesOf } from "./places.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { mayNeedInference, onlyLacksAnnotations, withOwnAdvice } from "./diagnostics.ts";
import { packageImports } from "./package_versions.ts";

/** Runs a program in the translator's folder, and gives its exit code. */
export type RunTool = (
  command: readonly string[],
  environment: Record<string, string>,
  onOutput?: (bytes: Uint8Array) => void,
) => Promise<number>;

interface BundleOptions {
  /** The folder is no project. */
  readonly isAlone?: boolean;
  readonly onOutput?: (bytes: Uint8Array) => void;
}

/** Checks the types, and gives the bytes of module.wasm. They name no path of this machine. */
export async function bundle(
  folder: string,
  script: string,
  run: RunTool,
  { isAlone = false, onOutput = (bytes) => void Deno.stderr.writeSync(bytes) }: BundleOptions,
): Promise<{ bytes: Uint8Array<ArrayBuffer>; exports: string[] }> {
  const parameters = isAlone ? [] : await writeDeclarations(folder);
  await using work = new AsyncDisposableStack();
  const cache = await bundlerCache(Deno.env, work);
  const temporary = await Deno.makeTempDir({ dir: cache, prefix: "bundle-" });
  work.defer(() => Deno.remove(temporary, { recursive: true }));
  const output = join(temporary, "bundle.js");
  const flags = ["--quiet", "--platform=browser", "--sourcemap=external", `--output=${output}`];
  const imports = isAlone ? await packageImports(folder) : {};
  if (isAlone) flags.push("--no-lock", `--config=${await writeLoneConfig(temporary, imports)}`);
  const environment = {
    // Without a choice of the user's, the registry stays the one that Lux9's own packages came from.
    ...await denoEnvironment(await npmSettings(folder), temporary),
    DENO_DIR: cache,
    DENO_NO_UPDATE_CHECK: "1",
  };
  async function runBundler(...more: string[]): Promise<{ isBuilt: boolean; printed: string }> {
    const pieces: Uint8Array[] = [];
    const command = [Deno.execPath(), "bundle", ...flags, ...more, `./${script}`];
    const code = await run(command, environment, (bytes) => pieces.push(bytes));
    return { isBuilt: code === 0, printed: new TextDecoder().decode(concatenate(pieces)) };
  }
  let result = await runBundler("--check");
  if (!result.isBuilt && isAlone && mayNeedInference(result.printed)) {
    await writeLoneConfig(temporary, imports, { noImplicitAny: true });
    result = await runBundler("--check");
    if (onlyLacksAnnotations(result.printed)) result = await runBundler();
  }
  if (result.printed !== "") onOutput(new TextEncoder().encode(withOwnAdvice(result.printed)));
  if (!result.isBuilt) {
    const advice = exists(join(cache, "dl")) ? "" : `. ${FIRST_BUILD}`;
    throw new NineError("EIO", `${join(folder, script)} could not be built${advice}`);
  }
  const home = await Deno.realPath(folder);
  // The packages are in npm/REGISTRY/NAME/VERSION. Comments and names in the bundle have these paths too.
  const packages = new RegExp(`${RegExp.escape(relative(home, join(cache, "npm")))}/[^/]+/`, "g");
  const { sources, mappings }: { sources: string[]; mappings: string } = JSON.parse(
    await Deno.readTextFile(`${output}.map`),
  );
  const files = sources.map((source) =>
    relative(home, resolve(temporary, decodeURIComponent(source))).replace(packages, "npm:")
  );
  // The bundler puts a NUL into the name of a module that a package turns off for browsers.
  const text = (await Deno.readTextFile(output)).replace(packages, "npm:").replaceAll("\0", "\\x00");
  refuseImports(text);
  const types = parameters.flatMap((one) => typeOf(one) === "string" ? [] : [[one.name, typeOf(one)]]);
  const bytes = scriptModule(text, Object.fromEntries(types), placesOf(files, mappings)).slice();
  // esbuild ends the bundle with `export { main_default as default, inverse };`.
  const exports = text.match(/^export \{[^}]*\};$/gm)?.at(-1)?.match(/[\w$]+(?=,|\s*\})/g) ?? [];
  return { bytes, exports };
}

const FIRST_BUILD = "This Deno fetches its own esbuild (10 MB) from the npm registry: " +
  "for a proxy set HTTPS_PROXY, for a mirror NPM_CONFIG_REGISTRY";

/** esbuild leaves the imports of Node's modules in the bundle, each on a line of its own below its file's name. */
function refuseImports(text: string): void {
  const found = /^import (?:[^";]+ from )?"(node:[\w/]+)";$/m.exec(text);
  if (found === null) return;
  const importer = text.slice(0, found.index).match(/^\/\/ .+$/gm)?.at(-1)?.slice(3) ?? "The script";
  throw new NineError(
    "ENOSYS",
    `${importer} imports ${
      found[1]
    }, which a translator does not have. Use a package that also runs in browsers`,
  );
}
