import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import type { InstalledPackage } from "./module_graph.ts";

const RANGES = z.record(z.string(), z.string()).catch({});
const MANIFEST = z.object({
  browser: z.union([z.string(), z.record(z.string(), z.union([z.string(), z.boolean()]))]).optional()
    .catch(undefined),
  exports: z.unknown().optional(),
  imports: z.unknown().optional(),
  dependencies: RANGES,
  optionalDependencies: RANGES,
});
const IN_NODE_MODULES = /^.*\/node_modules\/((?:@[^/]+\/)?[^/]+)(?=\/)/;

/** The npm packages of one build. Deno's cache is no tree of node_modules folders, so esbuild cannot find them by itself. */
export class Packages {
  readonly #byFolder = new Map<string, InstalledPackage>();
  readonly #manifests = new Map<string, z.infer<typeof MANIFEST>>();
  readonly #links = new Map<string, Promise<string>>();

  constructor(readonly temporary: string) {}

  /** A package that is known already keeps its dependencies. */
  add(packages: readonly InstalledPackage[]): void {
    for (const one of packages) this.#byFolder.getOrInsert(one.folder, one);
  }

  /** The package that has the file. It may also be one in the project's own node_modules. */
  ownerOf(file: string): InstalledPackage | undefined {
    for (let folder = dirname(file); folder.length > 1; folder = dirname(folder)) {
      if (this.#byFolder.has(folder)) return this.#byFolder.get(folder);
    }
    const [folder, name] = IN_NODE_MODULES.exec(file) ?? [];
    return folder ? { name, version: "", folder, dependencies: [] } : undefined;
  }

  /** False for a package that only the project's node_modules has. */
  isFromDeno({ folder }: InstalledPackage): boolean {
    return this.#byFolder.has(folder);
  }

  /** The package that `owner` means by a name. As in Deno, a name that it does not list may be any package of the build. */
  dependency(owner: InstalledPackage, name: string): InstalledPackage | undefined {
    if (name === owner.name && !owner.dependencies.some((one) => one.name === name)) return owner;
    const { dependencies, optionalDependencies } = this.#manifest(owner);
    const range = dependencies[name] ?? optionalDependencies[name] ?? "";
    // With an alias such as "old": "npm:yaml@^1.2", a package can depend on two versions of another.
    const realName = /^npm:(@?[^@]+)/.exec(range)?.[1] ?? name;
    const major = /(?:^|@)\D{0,2}(\d+)[^@]*$/.exec(range)?.[1];
    const listed = owner.dependencies.filter((one) => one.name === realName);
    return listed.find(({ version }) => version.startsWith(`${major}.`)) ?? listed[0] ??
      this.#byFolder.values().find((one) => one.name === realName);
  }

  /** Whether a specifier is relative, or leads into a package that Deno has downloaded. */
  mayHave(specifier: string): boolean {
    return specifier.startsWith(".") ||
      this.#byFolder.values().some(({ name }) => `${specifier}/`.startsWith(`${name}/`));
  }

  /** The entry of the package's `browser` field for another package or a module of Node. False turns it off. */
  browserReplacement(owner: InstalledPackage, specifier: string): string | false | undefined {
    const { browser } = this.#manifest(owner);
    const found = typeof browser === "object" && Object.hasOwn(browser, specifier)
      ? browser[specifier]
      : true;
    return found === true ? undefined : found;
  }

  hasBrowserVariant(owner: InstalledPackage): boolean {
    const { browser, exports, imports } = this.#manifest(owner);
    return browser !== undefined || JSON.stringify([exports, imports]).includes('"browser":');
  }

  /** Whether Node gets other files of the package than a browser does. */
  hasNodeVariant(owner: InstalledPackage): boolean {
    const { exports, imports } = this.#manifest(owner);
    return this.hasBrowserVariant(owner) || JSON.stringify([exports, imports]).includes('"node":');
  }

  /** Such a package has one optional dependency for each platform, with the compiled program or library. */
  hasNativeCode(owner: InstalledPackage): boolean {
    return Object.keys(this.#manifest(owner).optionalDependencies).some((name) => /\blinux-x64\b/.test(name));
  }

  /** A folder whose node_modules has only this package. From there, esbuild applies the package's `exports` as Node would. */
  linkedIn({ name, folder }: InstalledPackage): Promise<string> {
    return this.#links.getOrInsertComputed(folder, async () => {
      const parent = join(this.temporary, "links", String(this.#links.size));
      const link = join(parent, "node_modules", name);
      await Deno.mkdir(dirname(link), { recursive: true });
      await Deno.symlink(folder, link);
      return parent;
    });
  }

  #manifest({ folder }: InstalledPackage): z.infer<typeof MANIFEST> {
    return this.#manifests.getOrInsertComputed(folder, () => {
      try {
        return MANIFEST.parse(JSON.parse(readFileSync(join(folder, "package.json"), "utf8").trim()));
      } catch {
        // esbuild reports a package.json that it needs and cannot read.
        return MANIFEST.parse({});
      }
    });
  }
}

/** Such as `yaml 2.9.1`. */
export function titleOf({ name, version }: InstalledPackage): string {
  return `${name} ${version}`.trim();
}
