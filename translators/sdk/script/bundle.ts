/** Makes a module of TypeScript or JavaScript by `deno bundle`. */
import { join, relative, resolve } from "node:path";
import { denoEnvironment, npmSettings } from "../../../lib/registries/mod.ts";
import { exists, NineError } from "../../../os/mod.ts";
import { scriptModule } from "../../script/mod.ts";
import { bundlerCache } from "./bundler_cache.ts";
import { typeOf, writeDeclarations, writeLoneConfig } from "./declarations.ts";
import { placesOf } from "./places.ts";

/** Runs a program in the translator's folder, and gives its exit code. */
export type RunTool = (command: readonly string[], environment: Record<string, string>) => Promise<number>;

/** Checks the types, and gives the bytes of module.wasm. They name no path of this machine. `isAlone`: the folder is no project. */
export async function bundle(
  folder: string,
  script: string,
  run: RunTool,
  { isAlone = false } = {},
): Promise<{ bytes: Uint8Array<ArrayBuffer>; exports: string[] }> {
  if (!exists(join(folder, script))) {
    throw new NineError(
      "ENOENT",
      `${join(folder, script)} is missing${isAlone ? "" : ": build.json names it as the script"}`,
    );
  }
  const parameters = isAlone ? [] : await writeDeclarations(folder);
  await using work = new AsyncDisposableStack();
  const cache = await bundlerCache(Deno.env, work);
  const temporary = await Deno.makeTempDir({ dir: cache, prefix: "bundle-" });
  work.defer(() => Deno.remove(temporary, { recursive: true }));
  const output = join(temporary, "bundle.js");
  const flags = ["--quiet", "--check", "--platform=browser", "--sourcemap=external", `--output=${output}`];
  if (isAlone) flags.push("--no-lock", `--config=${await writeLoneConfig(temporary)}`);
  const settings = await npmSettings(folder);
  // Without a choice of the user's, the registry stays the one that Lux9's own packages came from.
  const code = await run([Deno.execPath(), "bundle", ...flags, `./${script}`], {
    ...await denoEnvironment(settings, temporary),
    DENO_DIR: cache,
    DENO_NO_UPDATE_CHECK: "1",
  });
  if (code !== 0) {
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
  const text = (await Deno.readTextFile(output)).replace(packages, "npm:");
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
