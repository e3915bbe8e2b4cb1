/** The modules of Node that need no I/O. The sandbox has none of them, so a script that uses one carries its code. */
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { withoutSecrets } from "../../../lib/registries/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { BundlerDeno } from "./bundler_deno.ts";
import type { InstalledPackage } from "./module_graph.ts";

/** Pins the version and the hash of each package, and of its dependencies. */
const LOCK = fileURLToPath(import.meta.resolve("./polyfills.lock"));
const SOURCES = new URL("./node/", import.meta.url);

/** The modules that are a package as it is, or a part of another module. */
const ALIASES: Readonly<Record<string, string>> = {
  "assert": 'require("npm:assert")',
  "assert/strict": 'require("node:assert").strict',
  "console": "console",
  "path/posix": 'require("node:path")',
  "perf_hooks": "{ performance }",
  "process": "process",
  "punycode": 'require("npm:punycode")',
  "stream": 'require("npm:readable-stream/lib/stream")',
  "stream/promises": 'require("node:stream").promises',
  "stream/web": "globalThis",
  "string_decoder": 'require("npm:string_decoder")',
  "timers": "{ setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate }",
  "tty": "{ isatty: () => false }",
  "util/types": 'require("node:util").types',
};
/** The modules that have a file in the folder node. */
const WRITTEN = [
  "async_hooks",
  "buffer",
  "crypto",
  "events",
  "module",
  "os",
  "path",
  "querystring",
  "url",
  "util",
  "zlib",
];
/** The modules that lack only a few of Node's functions. */
const ALMOST_COMPLETE = [
  "assert",
  "buffer",
  "events",
  "path",
  "querystring",
  "stream",
  "tty",
  "url",
  "util",
  "zlib",
];

export const SUPPLIED: readonly string[] = [...Object.keys(ALIASES), ...WRITTEN];

/** The CommonJS source of a module such as `path`, in which `npm:NAME` is a pinned package. Undefined if there can be none. */
export async function polyfillSource(name: string): Promise<string | undefined> {
  if (!SUPPLIED.includes(name)) return undefined;
  const source = WRITTEN.includes(name) ? await sourceFile(name) : `module.exports = ${ALIASES[name]};\n`;
  return ALMOST_COMPLETE.includes(name) ? source + standInsFor(name) : source;
}

/** Code that makes each function which Deno's module has, and the polyfill lacks, fail with its name. */
function standInsFor(name: string): string {
  const functions = Object.entries(process.getBuiltinModule(name)!)
    .flatMap(([key, value]) => typeof value === "function" && !key.startsWith("_") ? key : []);
  return `require("lux9:unavailable").addMissing("${name}", module.exports, ${
    JSON.stringify(functions.sort())
  });`;
}

/** A file of the folder node. */
export function sourceFile(name: string): Promise<string> {
  return Deno.readTextFile(new URL(`${name}.js.txt`, SOURCES));
}

export interface PolyfillPackages {
  /** The packages that the sources import. */
  readonly direct: readonly InstalledPackage[];
  readonly all: readonly InstalledPackage[];
}

/** Downloads the packages, unless they are in the bundler's cache. */
export async function installPolyfills(deno: BundlerDeno, temporary: string): Promise<PolyfillPackages> {
  const specifiers = Object.keys(JSON.parse(await Deno.readTextFile(LOCK)).specifiers);
  const entry = join(temporary, "polyfills.js");
  await Deno.writeTextFile(entry, specifiers.map((specifier) => `import "${specifier}";\n`).join(""));
  // Deno may rewrite a lock file, and the program's folder may be read-only.
  const lock = join(temporary, "polyfills.lock");
  await Deno.writeFile(lock, await Deno.readFile(LOCK));
  const args = ["--no-config", "--node-modules-dir=none", `--lock=${lock}`, entry];
  const { isDone, printed } = await deno.run("cache", ...args);
  if (!isDone) throw new NineError("EIO", withoutSecrets(printed.trim()));
  const { packages } = await deno.graph(...args);
  const direct = packages.filter(({ name, version }) => specifiers.includes(`npm:${name}@${version}`));
  return { direct, all: packages };
}
