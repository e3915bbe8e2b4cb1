/** Chooses for each package between its variants for browsers and for Node, by comparing trial builds. */
import type { Metafile } from "esbuild";
import type { GlobalName } from "./free_globals.ts";
import type { Gap } from "./gaps.ts";
import type { InstalledPackage } from "./module_graph.ts";
import { type Packages, titleOf } from "./packages.ts";
import { PARTIAL } from "./polyfills.ts";
import { POLYFILL, type Resolver, UNAVAILABLE } from "./resolver.ts";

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
}

interface TrialBuilder {
  /** Builds with the resolver's present choices. Undefined if the result has errors. */
  trial(): Promise<Trial | undefined>;
  gapsOf(trial: Trial): Gap[];
  ownerOf(input: string): InstalledPackage | undefined;
}

const BUFFER_MODULES = [`${POLYFILL}:node/buffer`, `${UNAVAILABLE}:node:buffer`];

export class Variants {
  /** The packages that do without Buffer because the polyfills could not be installed. */
  readonly gaps: Gap[] = [];

  constructor(readonly packages: Packages, readonly resolver: Resolver, readonly build: TrialBuilder) {}

  /** Leaves the choices in the resolver, and returns the trial that has them. */
  async choose(first: Trial): Promise<Trial> {
    return await this.#withBuffer(await this.#withoutDocument(await this.#withExports(first)));
  }

  /**
   * The packages that the script itself imports, and whose unused variant for Node needs more of Node's modules. Their
   * instructions for Node may not apply.
   */
  async reduced(trial: Trial): Promise<InstalledPackage[]> {
    const imported = Object.entries(trial.inputs)
      .filter(([input]) => !input.startsWith(POLYFILL) && !this.build.ownerOf(input))
      .flatMap(([, { imports }]) => imports.flatMap(({ path }) => this.build.ownerOf(path) ?? []));
    const reduced: InstalledPackage[] = [];
    for (const [folder, owner] of new Map(imported.map((one) => [one.folder, one]))) {
      if (!this.packages.hasNodeVariant(owner) || this.resolver.withoutBrowser.has(folder)) continue;
      const other = await this.#trialForNode([folder]);
      if (!other || !this.#missingModules(other).isSubsetOf(this.#missingModules(trial))) reduced.push(owner);
    }
    return reduced;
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

  /**
   * A browser variant returns a Uint8Array where Node's returns a Buffer, whose `toString` gives another text. So a package
   * gets its variant for Node if only that one uses Buffer, and it needs nothing more that is missing. Other packages keep
   * their browser variants, which need fewer polyfills.
   */
  async #withBuffer(first: Trial): Promise<Trial> {
    const { withoutBrowser, polyfillFolders } = this.resolver;
    const tried = new Set<string>();
    // A variant for Node may bring further packages, so this repeats until there is no new one.
    for (let trial = first;;) {
      const users = this.#usersOfBuffer(trial);
      const folders = new Set(
        [...trial.needed.keys()].flatMap((input) => this.build.ownerOf(input) ?? [])
          .filter((owner) => this.packages.hasNodeVariant(owner)).map(({ folder }) => folder),
      ).difference(users).difference(tried).difference(withoutBrowser).difference(polyfillFolders);
      if (folders.size === 0) return trial;
      // One build with all of them spares most packages a build of their own.
      const all = await this.#trialForNode([...folders]);
      for (const folder of folders) {
        tried.add(folder);
        if (all && !this.#usersOfBuffer(all).has(folder)) continue;
        const other = folders.size === 1 ? all : await this.#trialForNode([folder]);
        if (!other || !this.#usersOfBuffer(other).has(folder)) continue;
        const lacksNothing = this.#lacking(other).isSubsetOf(this.#lacking(trial));
        if (lacksNothing && await this.resolver.hasPolyfill("buffer")) {
          withoutBrowser.add(folder);
          trial = other;
        } else if (this.resolver.installFailure) {
          const asker = titleOf(this.packages.ownerOf(`${folder}/package.json`)!);
          this.gaps.push({ asker, feature: "Buffer", isCertain: false });
        }
      }
    }
  }

  /** The folders of the packages that use the global Buffer or its module. */
  #usersOfBuffer({ inputs, needed }: Trial): Set<string> {
    const usesBuffer = (input: string) =>
      needed.get(input)!.has("Buffer") ||
      inputs[input].imports.some(({ path }) => BUFFER_MODULES.includes(path));
    return new Set(
      [...needed.keys()].filter(usesBuffer).flatMap((input) => this.build.ownerOf(input)?.folder ?? []),
    );
  }

  /** Everything that a package asks for and may not get: the gaps, a `require` that fails, and the partial modules. */
  #lacking(trial: Trial): Set<string> {
    const gaps = this.build.gapsOf(trial).filter(({ feature }) => feature !== "Buffer");
    const modules = [...trial.needed.keys()].flatMap((input) =>
      trial.inputs[input].imports
        .filter(({ path, external }) =>
          external && path !== "<runtime>" || PARTIAL.some((name) => path === `${POLYFILL}:node/${name}`)
        )
        .map(({ path }) => `${this.build.ownerOf(input)?.folder} ${path}`)
    );
    return new Set([...gaps.map(({ asker, feature }) => `${asker} ${feature}`), ...modules]);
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
