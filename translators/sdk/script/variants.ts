/** Gives each package its variant for Node wherever that can run, and else the one for browsers. Trial builds tell which. */
import type { Metafile } from "esbuild";
import { statOf } from "../source_watch.ts";
import type { GlobalName } from "./free_globals.ts";
import type { Gap } from "./gaps.ts";
import type { InstalledPackage } from "./module_graph.ts";
import { type Packages, titleOf } from "./packages.ts";
import { FILE_MODULES, POLYFILL, type Resolver } from "./resolver.ts";

/** The result of a trial build. */
export interface Trial {
  readonly inputs: Metafile["inputs"];
  readonly exports: string[];
  readonly usesNodeGlobals: boolean;
  /** Only the inputs that have code in the bundle. */
  readonly needed: Map<string, Set<GlobalName>>;
  readonly loadingWithDocument: Set<string>;
  readonly namingBuffer: readonly string[];
  /** The inputs that lack an export which the code reads, as in `import * as a from "a"; a.b`. */
  readonly lackingExports: readonly string[];
  /** The inputs that use `__dirname` or the like, with the lines that do. */
  readonly askingForPlace: ReadonlyMap<string, readonly string[]>;
  /** The inputs that call `require` with a computed name. */
  readonly computingRequires: readonly string[];
}

type Import = Metafile["inputs"][string]["imports"][number];

interface TrialBuilder {
  /** Builds with the resolver's present choices. Undefined if the result has errors. */
  trial(): Promise<Trial | undefined>;
  gapsOf(trial: Trial): Gap[];
  ownerOf(input: string): InstalledPackage | undefined;
  pathOf(input: string): string;
}

/** A variant for Node uses these for jobs that the one for browsers does not do at all: files, and facts about the engine. */
const HARMLESS = [...FILE_MODULES, "node:v8"];
/** The manual tells scripts to pass it an `arrayBuffer`, which its variant for Node refuses. */
const KEPT_FOR_BROWSERS = "mammoth";
/** The polyfill of zlib lacks these. */
const NOT_IN_ZLIB = /\b(?:create)?(?:brotli|zstd)(?:de)?compress|\bzlib\w*\.crc32\b/i;

export class Variants {
  /** What the variants for Node lack because the polyfills could not be installed. */
  readonly gaps: Gap[] = [];
  /** The folders of the packages whose variant for Node does not build, or needs a module that is missing. */
  readonly #reduced = new Set<string>();

  constructor(readonly packages: Packages, readonly resolver: Resolver, readonly build: TrialBuilder) {}

  /** Leaves the choices in the resolver, and returns the trial that has them. */
  async choose(first: Trial): Promise<Trial> {
    return await this.#forNode(await this.#withoutDocument(await this.#withExports(first)));
  }

  /** The packages that the script itself imports, and whose instructions for Node may not apply. */
  reduced(trial: Trial): InstalledPackage[] {
    const imported = Object.entries(trial.inputs)
      .filter(([input]) => !input.startsWith(POLYFILL) && !this.build.ownerOf(input))
      .flatMap(([, { imports }]) => imports.flatMap(({ path }) => this.build.ownerOf(path) ?? []));
    return [...new Map(imported.map((one) => [one.folder, one])).values()].filter(({ name, folder }) =>
      this.#reduced.has(folder) || name === KEPT_FOR_BROWSERS
    );
  }

  /** Gives each package whose browser variant lacks a member its other variant, if only that one has it. */
  async #withExports(first: Trial): Promise<Trial> {
    const foldersOf = ({ lackingExports }: Trial) =>
      new Set(lackingExports.flatMap((input) => this.build.ownerOf(input)?.folder ?? []));
    let trial = first;
    for (const folder of foldersOf(first)) {
      const other = await this.#trialForNode([folder]);
      if (!other || foldersOf(other).has(folder)) continue;
      this.resolver.withoutBrowser.add(folder);
      trial = other;
    }
    return trial;
  }

  /** Gives each package whose browser variant needs `document` its other variant, if that is better. */
  async #withoutDocument(first: Trial): Promise<Trial> {
    const needsDocument = ({ needed }: Trial) =>
      [...needed].flatMap(([input, names]) => names.has("document") && this.build.ownerOf(input) || []);
    const tried = new Set<string>();
    for (let trial = first;;) {
      const owner = needsDocument(trial).find((one) =>
        !tried.has(one.folder) && this.packages.hasBrowserVariant(one)
      );
      if (!owner) return trial;
      tried.add(owner.folder);
      const other = await this.#trialForNode([owner.folder]);
      if (!other || !this.#isBetter(other, trial, owner)) continue;
      this.resolver.withoutBrowser.add(owner.folder);
      trial = other;
    }
  }

  /** Gives all other packages their variants for Node, unless that would bring a new obstacle. */
  async #forNode(first: Trial): Promise<Trial> {
    const { withoutBrowser, polyfillFolders } = this.resolver;
    const tried = new Set<string>();
    // A variant for Node may bring further packages, so this repeats until there is no new one.
    for (let trial = first;;) {
      const folders = new Set(
        [...trial.needed.keys()].flatMap((input) => this.build.ownerOf(input) ?? [])
          .filter((owner) => this.packages.hasNodeVariant(owner) && owner.name !== KEPT_FOR_BROWSERS).map((
            { folder },
          ) => folder),
      ).difference(tried).difference(withoutBrowser).difference(polyfillFolders);
      if (folders.size === 0) return trial;
      for (const folder of folders) tried.add(folder);
      trial = await this.#switched([...folders], trial);
    }
  }

  /** One build with all of the packages spares most of them a build of their own. If it has obstacles, each half gets one. */
  async #switched(folders: readonly string[], trial: Trial): Promise<Trial> {
    const other = await this.#trialForNode(folders);
    if (other && (await this.#obstacles(other)).isSubsetOf(await this.#obstacles(trial))) {
      for (const folder of folders) this.resolver.withoutBrowser.add(folder);
      return other;
    }
    if (folders.length > 1) {
      const half = folders.length >> 1;
      return await this.#switched(folders.slice(half), await this.#switched(folders.slice(0, half), trial));
    }
    if (other && this.resolver.installFailure) {
      const asker = titleOf(this.packages.ownerOf(`${folders[0]}/package.json`)!);
      this.gaps.push(...this.build.gapsOf(other).filter((gap) => gap.asker === asker));
    }
    if (!other || !this.#missingModules(other).isSubsetOf(this.#missingModules(trial))) {
      this.#reduced.add(folders[0]);
    }
    return trial;
  }

  /** Everything that may stop a bundle: what its code asks for and may not get. */
  async #obstacles(trial: Trial): Promise<Set<string>> {
    const gaps = this.build.gapsOf(trial);
    const hasBuffer = gaps.some(({ feature }) => feature === "Buffer") &&
      await this.resolver.hasPolyfill("buffer");
    const obstacles = new Set(
      gaps.filter(({ feature }) => !HARMLESS.includes(feature) && !(feature === "Buffer" && hasBuffer))
        .map(({ asker, feature }) => `${asker} ${feature}`),
    );
    const add = (input: string, what: string) =>
      obstacles.add(`${this.build.ownerOf(input)?.folder} ${what}`);
    for (const input of trial.computingRequires) add(input, "computed require");
    for (const input of trial.lackingExports) add(input, "lacking export");
    for (const input of trial.needed.keys()) {
      for (const imported of trial.inputs[input].imports) {
        if (this.#mayFail(input, imported, trial)) add(input, imported.original ?? imported.path);
      }
    }
    return obstacles;
  }

  #mayFail(input: string, { path, kind, external, original }: Import, { inputs }: Trial): boolean {
    if (external) return path !== "<runtime>";
    if (path === `${POLYFILL}:node/module`) {
      return !this.resolver.creatingRequire.has(this.build.pathOf(input));
    }
    // The polyfill has no ciphers and few hashes.
    if (path === `${POLYFILL}:node/crypto`) return true;
    if (path === `${POLYFILL}:node/zlib`) return NOT_IN_ZLIB.test(this.#textOf(input));
    // The default import of a module that was compiled to CommonJS is all of its exports, and not its default export.
    if (kind !== "import-statement" || original === undefined || inputs[path]?.format !== "cjs") return false;
    const byDefault = new RegExp(
      String.raw`\bimport\s+[\w$]+\s*(?:,[^"';]*)?from\s*["']${RegExp.escape(original)}["']`,
    );
    return byDefault.test(this.#textOf(input)) &&
      /\b__esModule["']?\s*[,=:]/.test(this.#textOf(path));
  }

  /** Empty for an input that is no local file. */
  #textOf(input: string): string {
    const path = this.build.pathOf(input);
    return statOf(path)?.isFile ? Deno.readTextFileSync(path) : "";
  }

  /** A trial in which these packages also use their variants for Node. Undefined if that does not build. */
  async #trialForNode(folders: readonly string[]): Promise<Trial | undefined> {
    const { withoutBrowser } = this.resolver;
    const added = new Set(folders).difference(withoutBrowser);
    for (const folder of added) withoutBrowser.add(folder);
    try {
      return await this.build.trial();
    } finally {
      for (const folder of added) withoutBrowser.delete(folder);
    }
  }

  /** A browser variant that loads may well do the job, so it does not give way to one that needs Node's I/O instead. */
  #isBetter(other: Trial, trial: Trial, { folder }: InstalledPackage): boolean {
    const usersIn = ({ needed }: Trial) =>
      [...needed.keys()].filter((input) =>
        needed.get(input)!.has("document") && this.build.ownerOf(input)?.folder === folder
      );
    if (usersIn(other).length > 0) return false;
    if (usersIn(trial).some((input) => trial.loadingWithDocument.has(input))) return true;
    return this.#missingModules(other).isSubsetOf(this.#missingModules(trial));
  }

  #missingModules(trial: Trial): Set<string> {
    return new Set(
      this.build.gapsOf(trial).flatMap(({ asker, feature }) =>
        feature.startsWith("node:") ? `${asker} ${feature}` : []
      ),
    );
  }
}
