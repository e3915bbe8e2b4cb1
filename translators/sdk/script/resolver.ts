import { readFile } from "node:fs/promises";
import { isBuiltin } from "node:module";
import type { Loader, OnLoadArgs, OnLoadResult, OnResolveArgs, OnResolveResult, PluginBuild } from "esbuild";
import { reasonOf } from "../../../os/mod.ts";
import { withCreatedRequires } from "./created_require.ts";
import { withPlainRequires } from "./dynamic_require.ts";
import { type GraphModule, type InstalledPackage, type ModuleGraph, pathOrUrl } from "./module_graph.ts";
import type { Packages } from "./packages.ts";
import type { ProjectPackages } from "./project_packages.ts";
import { requiredFile } from "./required_file.ts";
import { type PolyfillPackages, polyfillSource, sourceFile } from "./polyfills.ts";

/** esbuild's namespace for the polyfills' own sources. */
export const POLYFILL = "npm:lux9";
/** esbuild's namespace for the stand-ins of modules that are not there. */
export const UNAVAILABLE = "npm:lux9/unavailable";
/** esbuild's namespace for the modules from JSR and other URLs. */
export const REMOTE = "remote";

/** The stand-ins that can read the files of packages. */
export const FILE_MODULES: readonly string[] = ["node:fs", "node:fs/promises"];
/** Ends the name of such a stand-in if it says that no other file exists. */
export const NO_OTHER_FILES = "?no-other-files";

/** The name under which a build asks for the script's main file. */
export const SCRIPT = "lux9:script";
/** The name of a module that a build puts in front of the script. */
export const ENTRY = "<stdin>";

const PACKAGE_IMPORT = /^(?:npm:\/?)?((?:@[^/]+\/)?[^/@]+)(?:@[^/]*)?(.*)$/;
const LOADERS: Readonly<Record<string, Loader>> = {
  TypeScript: "ts",
  Mts: "ts",
  Cts: "ts",
  TSX: "tsx",
  JSX: "jsx",
  Json: "json",
};
/** Marks a request that the plugin has made itself. */
const OWN = Symbol("own request");

type Resolve = PluginBuild["resolve"];

interface Rewritten {
  readonly contents: string;
  readonly loader: "default";
}

export interface ResolverOptions {
  readonly esbuild: PluginBuild["esbuild"];
  readonly graph: ModuleGraph;
  readonly packages: Packages;
  readonly project: ProjectPackages;
  readonly installPolyfills: () => Promise<PolyfillPackages>;
  /** esbuild's resolution without the field and the condition `browser`. */
  readonly resolveForNode: Resolve;
}

/** Tells esbuild which file each import of a script means, and gives it the modules that are no files. */
export class Resolver {
  /** The folders of the packages that do not use their browser variant. */
  readonly withoutBrowser = new Set<string>();
  /** The folders of the packages that the polyfills consist of, once a script uses one. */
  readonly polyfillFolders = new Set<string>();
  /** The files whose calls of a `require` from `createRequire` are followed. */
  readonly creatingRequire = new Set<string>();
  /** Why the polyfills could not be installed. */
  installFailure: string | undefined;
  /** A script is built at least twice, and each request makes esbuild read the folders again. */
  readonly #resolved = new Map<string, ReturnType<Resolve>>();
  readonly #rewritten = new Map<string, Promise<Rewritten | undefined>>();
  #polyfills: Promise<PolyfillPackages | undefined> | undefined;

  constructor(readonly options: ResolverOptions) {}

  setup({ onResolve, onLoad, resolve }: PluginBuild): void {
    const own: Resolve = (path, options) =>
      this.#resolved.getOrInsertComputed(
        JSON.stringify([path, options]),
        () => resolve(path, { ...options, pluginData: OWN }),
      );
    onResolve({ filter: /^/ }, (args) => args.pluginData === OWN ? undefined : this.#resolve(args, own));
    onLoad({ filter: /^/ }, (args) => this.#load(args));
  }

  /** Changes a file's text for the later builds. Returns whether that made a difference. */
  async rewrite(path: string, change: (source: string) => string): Promise<boolean> {
    const source = (await this.#withPlainRequires(path))?.contents ?? await readFile(path, "utf8");
    const contents = change(source);
    if (contents === source) return false;
    this.#rewritten.set(path, Promise.resolve({ contents, loader: "default" }));
    return true;
  }

  async #resolve(args: OnResolveArgs, resolve: Resolve): Promise<OnResolveResult | undefined> {
    const { graph, packages } = this.options;
    const { path, importer, namespace, kind } = args;
    const isFromEntry = kind === "entry-point" || importer === ENTRY;
    if (isFromEntry && path === SCRIPT) return { path: pathOrUrl(graph.root.specifier) };
    if (namespace === POLYFILL || namespace === UNAVAILABLE) return await this.#fromPolyfill(args, resolve);
    const required = !packages.ownerOf(importer) && await requiredFile(args);
    if (required) return { path: required };
    const imported = graph.imported(importer, path);
    const found = imported && await this.#fromGraph(imported, args, resolve);
    if (found) return found;
    const owner = packages.ownerOf(importer);
    if (owner) return await this.#fromPackage(owner, args, resolve);
    return isBuiltin(path) ? await this.#nodeModule(path, args) : undefined;
  }

  async #fromGraph(
    module: GraphModule,
    args: OnResolveArgs,
    resolve: Resolve,
  ): Promise<OnResolveResult | undefined> {
    const place = pathOrUrl(module.specifier);
    if (module.error && args.kind === "import-statement") return { errors: [{ text: module.error }] };
    if (place.startsWith("node:")) return await this.#nodeModule(place, args);
    if (place.startsWith("npm:")) {
      const installed = this.options.graph.packageOf(module);
      if (!installed) return undefined;
      const { project } = this.options;
      const subpath = PACKAGE_IMPORT.exec(place)![2];
      // Only an import with a version can mean the registry's package instead of the project's.
      const isPlain = args.path.replace(/^npm:\/?/, "") === installed.name + subpath &&
        args.path.startsWith("npm:");
      const advice = isPlain && project.adviceFor(installed.name);
      if (advice) return { errors: [{ text: advice }] };
      const parent = isPlain && project.parentOf(installed.name);
      return parent
        ? await this.#inFolder(installed.name + subpath, parent, undefined, args, resolve)
        : await this.#inPackage(installed, subpath, args, resolve);
    }
    if (!place.startsWith("/")) return module.local ? { path: place, namespace: REMOTE } : undefined;
    // In a project with its own node_modules, Deno has chosen a file by conditions that are not the sandbox's.
    if (place.includes("/node_modules/") && !args.path.startsWith(".")) {
      const [, name, subpath] = PACKAGE_IMPORT.exec(args.path) ?? [];
      const found = name && await this.#inFolder(name + subpath, args.resolveDir, undefined, args, resolve);
      if (found && !found.errors?.length) return found;
    }
    return module.local ? { path: place } : undefined;
  }

  async #fromPackage(
    owner: InstalledPackage,
    args: OnResolveArgs,
    resolve: Resolve,
  ): Promise<OnResolveResult | undefined> {
    const { packages } = this.options;
    const isForBrowser = !this.withoutBrowser.has(owner.folder);
    if (args.path.endsWith(".node")) return this.#unavailable(args.path, args);
    if (/^[./#]/.test(args.path)) {
      if (isForBrowser && args.kind === "import-statement") return undefined;
      const found = await (isForBrowser ? resolve : this.options.resolveForNode)(args.path, {
        kind: args.kind,
        resolveDir: args.resolveDir,
      });
      // A file that the `browser` field turns off has no path to return, so esbuild is asked to find it again.
      if (found.errors.length === 0) return isForBrowser ? undefined : found;
      return args.kind === "import-statement" ? found : this.#unavailable(args.path, args);
    }
    const replacement = isForBrowser ? packages.browserReplacement(owner, args.path) : undefined;
    if (replacement === false) return { path: "empty", namespace: POLYFILL };
    if (replacement?.startsWith(".")) {
      return await resolve(replacement, { kind: args.kind, resolveDir: owner.folder });
    }
    // The package process, which readable-stream asks for, would run `nextTick` after the timers.
    const path = (replacement ?? args.path).replace(/^process\/$/, "process");
    if (isBuiltin(path)) return await this.#nodeModule(path, args);
    const [, name, subpath] = PACKAGE_IMPORT.exec(path) ?? [];
    // A package in node_modules gets its dependencies from there, although Deno has downloaded them too.
    if (!packages.isFromDeno(owner)) {
      const near = await this.#inFolder(path, args.resolveDir, undefined, args, resolve);
      if (!near.errors?.length) return near;
    }
    const dependency = name === undefined ? undefined : packages.dependency(owner, name);
    const found = dependency
      ? await this.#inPackage(dependency, subpath, args, resolve)
      : await this.#inFolder(path, args.resolveDir, undefined, args, resolve);
    // An optional package that was not installed is an error only where the code is reached, as in Node.
    return found.errors?.length && args.kind !== "import-statement" ? this.#unavailable(path, args) : found;
  }

  async #fromPolyfill(args: OnResolveArgs, resolve: Resolve): Promise<OnResolveResult> {
    if (args.path.startsWith("lux9:")) return { path: args.path.slice("lux9:".length), namespace: POLYFILL };
    if (isBuiltin(args.path)) return await this.#nodeModule(args.path, args);
    const [, name, subpath] = PACKAGE_IMPORT.exec(args.path)!;
    const { direct } = (await this.#installed())!;
    return await this.#inPackage(direct.find((one) => one.name === name)!, subpath, args, resolve);
  }

  async #inPackage(
    installed: InstalledPackage,
    subpath: string,
    args: OnResolveArgs,
    resolve: Resolve,
  ): Promise<OnResolveResult> {
    // The copy in the project's node_modules may be patched. The polyfills keep their pinned copies.
    const isForPolyfill = args.namespace !== "file" && args.namespace !== REMOTE ||
      this.polyfillFolders.has(this.options.packages.ownerOf(args.importer)?.folder ?? "");
    const parent = !isForPolyfill && this.options.project.parentOf(installed.name, installed.version);
    if (parent) return await this.#inFolder(installed.name + subpath, parent, undefined, args, resolve);
    const folder = await this.options.packages.linkedIn(installed);
    return await this.#inFolder(installed.name + subpath, folder, installed, args, resolve);
  }

  /** A package without an entry for browsers uses the one for Node. */
  async #inFolder(
    path: string,
    resolveDir: string,
    installed: InstalledPackage | undefined,
    { kind }: OnResolveArgs,
    resolve: Resolve,
  ): Promise<OnResolveResult> {
    const { packages, resolveForNode } = this.options;
    const found = await resolve(path, { kind, resolveDir });
    const owner = installed ?? packages.ownerOf(found.path);
    if (found.errors.length === 0 && !(owner && this.withoutBrowser.has(owner.folder))) return found;
    const other = await resolveForNode(path, { kind, resolveDir });
    return other.errors.length === 0 ? other : found;
  }

  async #nodeModule(specifier: string, args: OnResolveArgs): Promise<OnResolveResult> {
    const name = specifier.replace(/^node:/, "");
    return await this.hasPolyfill(name)
      ? { path: `node/${name}`, namespace: POLYFILL, sideEffects: name === "buffer" }
      : this.#unavailable(`node:${name}`, args);
  }

  /** False also if its packages cannot be installed: a script that never reaches the module still builds without a network. */
  async hasPolyfill(name: string): Promise<boolean> {
    const source = await polyfillSource(name);
    if (source === undefined) return false;
    return !/"(npm|node):/.test(source) || await this.#installed() !== undefined;
  }

  #installed(): Promise<PolyfillPackages | undefined> {
    return this.#polyfills ??= this.options.installPolyfills().then((polyfills) => {
      this.options.packages.add(polyfills.all);
      for (const { folder } of polyfills.all) this.polyfillFolders.add(folder);
      return polyfills;
    }, (thrown) => void (this.installFailure = reasonOf(thrown)));
  }

  /** A `require` in a `try` block is a test, and its package has another way. That one must throw. */
  #unavailable(name: string, { path, importer, namespace, kind }: OnResolveArgs): OnResolveResult {
    const test = new RegExp(`try\\s*\\{[^{}]*[rR]equire[\\w$]*\\(\\s*["'\`]${RegExp.escape(path)}["'\`]`);
    const isTest = kind === "require-call" && namespace === "file" &&
      test.test(Deno.readTextFileSync(importer));
    if (isTest) return { path, external: true };
    const findsNoOthers = FILE_MODULES.includes(name) &&
      this.withoutBrowser.has(this.options.packages.ownerOf(importer)?.folder ?? "");
    return {
      path: name,
      namespace: UNAVAILABLE,
      sideEffects: false,
      suffix: findsNoOthers ? NO_OTHER_FILES : "",
    };
  }

  async #load({ path, namespace, suffix, with: { type } }: OnLoadArgs): Promise<OnLoadResult | undefined> {
    if (namespace === UNAVAILABLE && FILE_MODULES.includes(path)) {
      const member = path === "node:fs" ? "" : ".promises";
      return { contents: `module.exports = require("lux9:fs")(${suffix === NO_OTHER_FILES})${member};` };
    }
    if (namespace === UNAVAILABLE) {
      const message = JSON.stringify(`Cannot find module '${path}'`);
      return {
        contents: path.startsWith("node:")
          ? `module.exports = require("lux9:unavailable")(${JSON.stringify(path.slice("node:".length))});`
          : `module.exports = {}; throw Object.assign(new Error(${message}), { code: "MODULE_NOT_FOUND" });`,
      };
    }
    if (namespace === POLYFILL) {
      if (path === "empty") return { contents: "module.exports = {};" };
      return {
        contents:
          await (path.startsWith("node/") ? polyfillSource(path.slice("node/".length)) : sourceFile(path)),
      };
    }
    const raw: Loader | undefined = type === "text" ? "text" : type === "bytes" ? "binary" : undefined;
    if (namespace !== REMOTE) {
      return raw ? { contents: await Deno.readFile(path), loader: raw } : await this.#withPlainRequires(path);
    }
    const { local, mediaType } = this.options.graph.module(path)!;
    const bytes = await readFile(local!);
    // Deno keeps the response's headers in a last line of the cached file.
    const end = bytes.lastIndexOf("\n// denoCacheMetadata=");
    return {
      contents: end < 0 ? bytes : bytes.subarray(0, end),
      loader: raw ?? LOADERS[mediaType ?? ""] ?? "js",
    };
  }

  #withPlainRequires(path: string): Promise<Rewritten | undefined> {
    return this.#rewritten.getOrInsertComputed(path, async () => {
      if (!/\.[cm]?[jt]s$/.test(path)) return undefined;
      const { esbuild, packages } = this.options;
      // esbuild itself deals with a file that cannot be read, or that the `browser` field turns off.
      const source = await readFile(path, "utf8").catch(() => "");
      const created = await withCreatedRequires(source, path.endsWith("ts") ? "ts" : "js", esbuild);
      if (created !== undefined) this.creatingRequire.add(path);
      const mayHaveAlias = /\.c?js$/.test(path) && packages.ownerOf(path);
      const contents = mayHaveAlias && withPlainRequires(created ?? source) || created;
      return contents === undefined ? undefined : { contents, loader: "default" };
    });
  }
}
