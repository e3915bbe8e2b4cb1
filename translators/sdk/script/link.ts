/** Joins a script and its packages into one ES module with esbuild. */
import { join, resolve } from "node:path";
import type { BuildOptions, BuildResult, Message, PluginBuild } from "esbuild";
import { withRequireNotes } from "./dynamic_require.ts";
import { linesByInput, loadingWithDocument, MARKS, namingBuffer, neededGlobals } from "./free_globals.ts";
import { withSelfContainedFunctions } from "./function_text.ts";
import { type LeftOut, leftOutOf } from "./left_out_patches.ts";
import type { InstalledPackage, ModuleGraph } from "./module_graph.ts";
import { asksForPlace, META_MARKS, OwnFiles, type Source } from "./own_files.ts";
import { Packages, titleOf } from "./packages.ts";
import { withModuleParents } from "./module_object.ts";
import { NODE_GLOBALS, usesNodeGlobals, withPlainTests } from "./node_globals.ts";
import { type PolyfillPackages, sourceFile } from "./polyfills.ts";
import { FILE_MODULES, NO_OTHER_FILES, POLYFILL, REMOTE, Resolver, SCRIPT, UNAVAILABLE } from "./resolver.ts";
import type { ProjectPackages } from "./project_packages.ts";
import { type Gap, SERVER_ADVICE } from "./gaps.ts";
import {
  asCommonJs,
  needsSloppyMode,
  withDisguisedStatements,
  withoutAlwaysStrict,
  withSloppyMode,
} from "./sloppy_mode.ts";
import { type Trial, Variants } from "./variants.ts";

type Built = BuildResult<{ write: false; metafile: true }>;
type Esbuild = typeof import("esbuild");

export interface LinkOptions {
  /** The real path of the script's folder. The bundle names its files from there. */
  readonly home: string;
  readonly temporary: string;
  readonly graph: ModuleGraph;
  readonly project: ProjectPackages;
  /** JSON with comments, whose `compilerOptions` say how to compile JSX and decorators. */
  readonly config: string;
  readonly installPolyfills: () => Promise<PolyfillPackages>;
}

export interface Linked {
  readonly code: string;
  /** Its sources are relative to `home`. */
  readonly map: { sources: string[]; mappings: string };
  readonly exports: string[];
  /** The files that esbuild has read. */
  readonly inputs: readonly string[];
  /** The patched files in node_modules that a variant for browsers does not use. */
  readonly unusedPatches: readonly string[];
  readonly gaps: readonly Gap[];
  /** The script's own imports that use their variant for browsers, and can do more in Node. */
  readonly reducedPackages: readonly string[];
  readonly installFailure: string | undefined;
}

/** The script or one of its packages has errors. The message lists them. */
export class LinkFailure extends Error {
  /** `lackingExports` are the inputs that lack an imported name. */
  constructor(message: string, readonly lackingExports: readonly string[]) {
    super(message);
  }
}

const DEFINED = {
  ...NODE_GLOBALS,
  ...META_MARKS,
};

/** All builds of this process share one esbuild, which ends with the last of them. */
let builds = 0;

export async function link(options: LinkOptions): Promise<Linked> {
  const esbuild = await import("esbuild");
  await using work = new AsyncDisposableStack();
  builds++;
  work.defer(() => --builds === 0 ? esbuild.stop() : undefined);
  let resolveForNode!: PluginBuild["resolve"];
  const forNode = await esbuild.context({
    platform: "neutral",
    conditions: ["worker", "node"],
    mainFields: ["main", "module"],
    tsconfigRaw: "{}",
    plugins: [{ name: "for Node", setup: (build) => void (resolveForNode = build.resolve) }],
  });
  work.defer(() => forNode.dispose());
  const packages = new Packages(options.temporary);
  packages.add(options.graph.packages);
  const resolver = new Resolver({ ...options, esbuild, packages, resolveForNode });
  return await new Linker(esbuild, options, packages, resolver).link();
}

class Linker {
  constructor(
    readonly esbuild: Esbuild,
    readonly options: LinkOptions,
    readonly packages: Packages,
    readonly resolver: Resolver,
  ) {}

  async link(): Promise<Linked> {
    const variants = new Variants(this.packages, this.resolver, {
      trial: () =>
        this.#trial().catch((thrown) => {
          if (thrown instanceof LinkFailure) return undefined;
          throw thrown;
        }),
      gapsOf: (trial) => this.#gapsOf(trial),
      ownerOf: (input) => this.#ownerOf(input),
      pathOf: (input) => this.#pathOf(input),
    });
    const trial = await variants.choose(await this.#firstTrial());
    const inputs = Object.keys(trial.inputs).filter((input) => !this.#isPolyfill(input));
    const owners = inputs.flatMap((input) => this.#ownerOf(input) ?? []);
    for (const { name, version, folder } of owners) {
      if (!folder.includes("/node_modules/")) this.options.project.checkUnchanged(name, version);
    }
    const wantingBuffer = trial.namingBuffer.filter((input) => !this.#isPolyfill(input));
    const readers = this.#readersOfOwnFiles(trial);
    const ownFiles = new OwnFiles(readers);
    const hasBuffer = (wantingBuffer.length > 0 || readers.length > 0 ||
      trial.needed.values().some((names) => names.has("Buffer"))) &&
      await this.resolver.hasPolyfill("buffer");
    const bufferGaps = wantingBuffer.map((input) => ({
      asker: this.#askerOf(input),
      feature: "Buffer",
      isCertain: false,
    }));
    const nativeGaps = owners.filter((owner) => this.packages.hasNativeCode(owner))
      .map((owner) => ({ asker: titleOf(owner), feature: "native code", isCertain: false }));
    for (const input of inputs.filter((input) => this.#isPlainScript(input, trial))) {
      await this.resolver.rewrite(this.#pathOf(input), asCommonJs);
    }
    const { outputFiles } = await this.#build({
      ...hasBuffer && { entryPoints: [], stdin: { contents: entryWithBuffer(trial.exports) } },
      ...trial.usesNodeGlobals && { banner: { js: await sourceFile("globals") } },
      define: DEFINED,
      // esbuild renames classes and functions, and scripts print or hash their names.
      keepNames: true,
      sourcemap: "external",
    });
    const textOf = (ending: string) => outputFiles.find(({ path }) => path.endsWith(ending))!.text;
    const files = inputs.filter((input) => !input.startsWith(`${REMOTE}:`))
      // The name of a file that is imported with attributes ends with them.
      .map((input) => this.#pathOf(input.replace(/ with \{.*\}$/, "")));
    const leftOut = this.#leftOut(owners, new Set(files));
    // The polyfills stay strict, as Node's own modules are.
    const code = withSloppyMode(withModuleParents(textOf(".js")), new Set(inputs));
    const sources = new Map(Object.keys(trial.inputs).map((input) => [input, this.#sourceOf(input)]));
    const placed = ownFiles.withPlaces(withPlainTests(code), sources);
    const readerTitles = readers.map(([owner]) => titleOf(owner));
    return {
      code: ownFiles.withContents(this.#asInNode(withSelfContainedFunctions(withRequireNotes(placed)))),
      map: JSON.parse(textOf(".js.map")),
      exports: trial.exports,
      inputs: [
        ...files,
        ...ownFiles.paths,
        ...leftOut.flatMap(({ compared }) => compared),
        ...new Set(owners.map(({ folder }) => join(folder, "package.json"))),
      ],
      unusedPatches: leftOut.flatMap(({ patched }) => patched),
      gaps: [...this.#gapsOf(trial), ...bufferGaps, ...nativeGaps, ...variants.gaps].filter((
        { asker, feature },
      ) =>
        !(feature === "Buffer" && hasBuffer) &&
        !(FILE_MODULES.includes(feature) && readerTitles.includes(asker))
      ),
      reducedPackages: variants.reduced(trial).map(titleOf),
      installFailure: this.resolver.installFailure,
    };
  }

  /** The packages that use node:fs and ask where they are, each with the lines that ask. */
  #readersOfOwnFiles(trial: Trial): [InstalledPackage, string[]][] {
    const users = this.#gapsOf(trial).flatMap(({ asker, feature }) =>
      FILE_MODULES.includes(feature) ? asker : []
    );
    const readers = new Map<string, [InstalledPackage, string[]]>();
    for (const [input, lines] of trial.askingForPlace) {
      const owner = this.#ownerOf(input);
      if (owner && users.includes(titleOf(owner))) {
        readers.getOrInsert(owner.folder, [owner, []])[1].push(...lines);
      }
    }
    return [...readers.values()];
  }

  #sourceOf(input: string): Source | undefined {
    const owner = this.#ownerOf(input);
    return owner && { owner, path: this.#pathOf(input) };
  }

  /** Whether it is a package's file without imports and exports, which Node takes for CommonJS. */
  #isPlainScript(input: string, { inputs, needed }: Trial): boolean {
    const { format, bytes } = inputs[input];
    return format === undefined && bytes > 0 && input.endsWith(".js") && needed.has(input) &&
      !input.startsWith(`${REMOTE}:`) && this.#ownerOf(input) !== undefined;
  }

  #leftOut(owners: readonly InstalledPackage[], bundled: ReadonlySet<string>): LeftOut[] {
    return [...new Map(owners.map((owner) => [owner.folder, owner])).values()].filter((owner) =>
      !this.packages.isFromDeno(owner) && this.packages.hasBrowserVariant(owner) &&
      !this.resolver.withoutBrowser.has(owner.folder)
    ).map((owner) => leftOutOf(owner, this.options.graph.packages, bundled));
  }

  #asInNode(bundle: string): string {
    // The default import of a CommonJS module is always its module.exports.
    return bundle.replace("isNodeMode || !mod || !mod.__esModule ?", "1 ?")
      // Packages look up others while they load, for jobs with files. Those files are not there, so the name stands in.
      .replace(
        /\b__require\.resolve\(("[^"\\]+")\)/g,
        (call, name: string) => this.packages.mayHave(name.slice(1, -1)) ? `(${name})` : call,
      );
  }

  #gapsOf({ inputs, needed }: Trial): Gap[] {
    const hasIntl = needed.keys().some((input) => this.#ownerOf(input)?.name.startsWith("@formatjs/intl"));
    const gaps: Gap[] = [];
    for (const [input, names] of needed) {
      const owner = this.#ownerOf(input);
      const asker = this.#askerOf(input);
      const isOwn = !owner && !input.startsWith(`${REMOTE}:`);
      for (const { path, kind } of inputs[input].imports) {
        if (!path.startsWith(`${UNAVAILABLE}:`) || !needed.has(path)) continue;
        const isCertain = isOwn && kind === "import-statement";
        gaps.push({
          asker,
          feature: path.slice(UNAVAILABLE.length + 1).replace(NO_OTHER_FILES, ""),
          isCertain,
        });
      }
      for (const feature of names) {
        if (!(feature === "Intl" && hasIntl)) gaps.push({ asker, feature, isCertain: false });
      }
    }
    return gaps;
  }

  /** Some packages have only a stub for browsers. One that lacks an imported name gets its variant for Node. */
  async #firstTrial(): Promise<Trial> {
    const { withoutBrowser } = this.resolver;
    for (;;) {
      try {
        return await this.#trial();
      } catch (thrown) {
        if (!(thrown instanceof LinkFailure)) throw thrown;
        const owners = thrown.lackingExports.flatMap((input) => this.#ownerOf(input) ?? [])
          .filter((owner) => this.packages.hasNodeVariant(owner) && !withoutBrowser.has(owner.folder));
        if (owners.length === 0) throw thrown;
        for (const { folder } of owners) withoutBrowser.add(folder);
      }
    }
  }

  async #trial(): Promise<Trial> {
    const { outputFiles, warnings, metafile: { inputs, outputs } } = await this.#build({
      define: { ...DEFINED, ...MARKS },
    });
    const { text } = outputFiles.find(({ path }) => path.endsWith(".js"))!;
    const names = new Set(Object.keys(inputs));
    return {
      inputs,
      exports: outputs["bundle.js"].exports,
      usesNodeGlobals: usesNodeGlobals(text),
      needed: neededGlobals(text, names),
      loadingWithDocument: loadingWithDocument(text, names),
      namingBuffer: namingBuffer(text, names),
      lackingExports: lackingExports(warnings),
      askingForPlace: new Map(
        [...linesByInput(withPlainTests(text), names)].map(([input, lines]) =>
          [input, lines.filter(asksForPlace)] as const
        )
          .filter(([, lines]) => lines.length > 0),
      ),
      computingRequires: warnings.flatMap(({ id, location }) =>
        id === "unsupported-require-call" && location?.file || []
      ),
    };
  }

  async #build(
    more: Pick<BuildOptions, "banner" | "define" | "entryPoints" | "keepNames" | "sourcemap" | "stdin">,
  ): Promise<Built> {
    const { home, config } = this.options;
    try {
      return await this.esbuild.build({
        entryPoints: [SCRIPT],
        ...more,
        absWorkingDir: home,
        outfile: "bundle.js",
        bundle: true,
        write: false,
        metafile: true,
        sourcesContent: false,
        format: "esm",
        platform: "browser",
        conditions: ["worker", "module"],
        tsconfigRaw: withoutAlwaysStrict(config),
        logLevel: "silent",
        logOverride: { "import-is-undefined": "warning", "unsupported-require-call": "warning" },
        plugins: [{ name: "lux9", setup: (build: PluginBuild) => this.resolver.setup(build) }],
      });
    } catch (thrown) {
      const { errors } = thrown as { errors?: Message[] };
      if (!errors) throw thrown;
      const refused = errors.filter(needsSloppyMode);
      if (await this.#disguise(refused)) return await this.#build(more);
      const lines = errors.map(({ text, location }) =>
        `error: ${text}\n${location ? `    at ${location.file}:${location.line}\n` : ""}`
      );
      if (refused.length > 0) lines.push(`${SERVER_ADVICE}\n`);
      throw new LinkFailure(lines.join(""), lackingExports(errors));
    }
  }

  /** Hides the `with` statements that esbuild has refused. Returns whether there were any. */
  async #disguise(refused: readonly Message[]): Promise<boolean> {
    const places = refused.flatMap(({ location }) => location ?? [])
      .filter(({ file }) => /\.c?js$/.test(file) && !file.startsWith(`${REMOTE}:`));
    const changes = await Promise.all(
      [...Map.groupBy(places, ({ file }) => file)].map(([file, own]) =>
        this.resolver.rewrite(this.#pathOf(file), (source) => withDisguisedStatements(source, own))
      ),
    );
    return changes.includes(true);
  }

  #askerOf(input: string): string {
    const owner = this.#ownerOf(input);
    return owner ? titleOf(owner) : input.replace(`${REMOTE}:`, "");
  }

  #isPolyfill(input: string): boolean {
    return input.startsWith(POLYFILL) ||
      this.resolver.polyfillFolders.has(this.#ownerOf(input)?.folder ?? "");
  }

  #pathOf(input: string): string {
    return input.startsWith(`${REMOTE}:`)
      ? input.slice(REMOTE.length + 1)
      : resolve(this.options.home, input);
  }

  #ownerOf(input: string): InstalledPackage | undefined {
    return this.packages.ownerOf(this.#pathOf(input));
  }
}

/** esbuild names the file that lacks an export only in the text of its message. */
function lackingExports(messages: readonly Message[]): string[] {
  return messages.flatMap(({ text }) =>
    /(?:no matching export in|because the file) "([^"]+)"/i.exec(text)?.[1] ?? []
  );
}

/** The polyfill makes Buffer a global, so it must run before any code of the script. */
function entryWithBuffer(exports: readonly string[]): string {
  return `import "node:buffer"; export { ${exports.map((name) => JSON.stringify(name))} } from "${SCRIPT}";`;
}
