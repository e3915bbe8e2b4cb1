import { fileURLToPath } from "node:url";
import { z } from "zod";

const INFO = z.object({
  roots: z.array(z.string()),
  modules: z.array(z.object({
    specifier: z.string(),
    local: z.string().nullish(),
    mediaType: z.string().nullish(),
    error: z.string().optional(),
    npmPackage: z.string().optional(),
    dependencies: z.array(
      z.object({ specifier: z.string(), code: z.object({ specifier: z.string().optional() }).optional() }),
    ).default([]),
  })),
  redirects: z.record(z.string(), z.string()),
  npmPackages: z.record(
    z.string(),
    z.object({
      name: z.string(),
      version: z.string(),
      dependencies: z.array(z.string()),
      localPath: z.string().nullish(),
    }),
  ).default({}),
});

export type GraphModule = z.infer<typeof INFO>["modules"][number];

/** An npm package that Deno has downloaded. */
export interface InstalledPackage {
  readonly name: string;
  readonly version: string;
  readonly folder: string;
  readonly dependencies: InstalledPackage[];
}

/** The output of `deno info --json`: where Deno finds each import of a script, and the versions that it chose for its packages. */
export class ModuleGraph {
  readonly root: GraphModule;
  readonly #modules: ReadonlyMap<string, GraphModule>;
  readonly #redirects: Readonly<Record<string, string>>;
  readonly #packages = new Map<string, InstalledPackage>();

  constructor(json: string) {
    const { roots, modules, redirects, npmPackages } = INFO.parse(JSON.parse(json));
    this.#modules = new Map(modules.map((module) => [pathOrUrl(module.specifier), module]));
    this.#redirects = redirects;
    this.root = this.#follow(roots[0])!;
    for (const [id, { name, version, localPath }] of Object.entries(npmPackages)) {
      if (localPath) this.#packages.set(id, { name, version, folder: localPath, dependencies: [] });
    }
    for (const [id, { dependencies }] of this.#packages) {
      dependencies.push(...npmPackages[id].dependencies.flatMap((one) => this.#packages.get(one) ?? []));
    }
  }

  get packages(): InstalledPackage[] {
    return [...this.#packages.values()];
  }

  /** The files inside npm packages are not in the graph. */
  module(place: string): GraphModule | undefined {
    return this.#modules.get(place);
  }

  imported(importer: string, specifier: string): GraphModule | undefined {
    const dependency = this.module(importer)?.dependencies.find((one) => one.specifier === specifier);
    const target = dependency?.code?.specifier;
    return target === undefined ? undefined : this.#follow(target);
  }

  packageOf({ npmPackage = "" }: GraphModule): InstalledPackage | undefined {
    return this.#packages.get(npmPackage);
  }

  #follow(specifier: string): GraphModule | undefined {
    const seen = new Set<string>();
    while (Object.hasOwn(this.#redirects, specifier) && !seen.has(specifier)) {
      seen.add(specifier);
      specifier = this.#redirects[specifier];
    }
    return this.module(pathOrUrl(specifier));
  }
}

/** The path of a local module, or the URL of any other. */
export function pathOrUrl(specifier: string): string {
  return specifier.startsWith("file:") ? fileURLToPath(specifier) : specifier;
}
