/** Knows which npm packages a project has on this machine, so that a build never takes the registry's in their place. */
import { globSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { z } from "zod";
import { ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import { statOf } from "../source_watch.ts";

const VERSIONS = z.record(z.string(), z.string()).optional();
const OVERRIDES = z.record(z.string(), z.unknown()).optional().catch(undefined);
const GLOBS = z.array(z.string());
const PACKAGE = z.object({
  name: z.string().optional().catch(undefined),
  version: z.string().optional(),
  dependencies: VERSIONS,
  devDependencies: VERSIONS,
  optionalDependencies: VERSIONS,
  workspaces: z.union([GLOBS, z.object({ packages: GLOBS }).transform(({ packages }) => packages)]).catch([]),
  overrides: OVERRIDES,
  resolutions: OVERRIDES,
  pnpm: z.object({ overrides: OVERRIDES }).optional().catch(undefined),
});
/** A path, a URL or a repository, as opposed to a range of versions. */
const PLACE = /[:/]|^\.|\.(tgz|tar|tar\.gz)$/;
const LOCAL_PLACE = /^(file:|link:|portal:|patch:|workspace:|\.|\/)/;
/** A package manager rewrites these when it installs or patches a package. */
const LOCKS = ["package-lock.json", "pnpm-lock.yaml", "yarn.lock", "bun.lock"];

interface Installed {
  /** The folder whose node_modules has the package. */
  readonly parent: string;
  readonly version: string | undefined;
}

export class ProjectPackages {
  /** The files that decide all this. Some may not exist. */
  readonly files: string[] = [];
  /** The listed packages that come from the registry, with their ranges. */
  readonly #ranges = new Map<string, string>();
  readonly #installed = new Map<string, Installed>();
  /** The packages that come from elsewhere, with the range or the folder that says from where. */
  readonly #places = new Map<string, string>();
  /** The file that replaces or patches a package, by NAME or NAME@VERSION. */
  readonly #changes = new Map<string, string>();

  private constructor(
    readonly folder: string,
    /** The folder of the nearest package.json. */
    readonly top: string,
  ) {}

  /** As in Node, the nearest package.json lists the packages. Those above it may have workspaces, overrides and patches. */
  static async of(folder: string): Promise<ProjectPackages> {
    const parents = foldersUpFrom(resolve(folder));
    const top = parents.find((parent) => statOf(join(parent, "package.json"))) ?? parents[0];
    const project = new ProjectPackages(parents[0], top);
    for (const parent of parents) {
      const manifest = await readPackage(parent);
      if (!manifest) continue;
      project.files.push(...["package.json", ...LOCKS].map((name) => join(parent, name)));
      if (parent === top) await project.#addListed(parent, manifest);
      await project.#addWorkspaces(parent, manifest);
      project.#addChanges(parent, manifest);
    }
    return project;
  }

  /** An import map with which Deno finds the listed packages. A version in node_modules wins over the listed range. */
  get imports(): Record<string, string> {
    const imports: Record<string, string> = {};
    for (const [name, range] of this.#ranges) {
      // A stranger may have the same name in the registry.
      if (this.#places.has(name)) continue;
      imports[name] = imports[`npm:${name}`] = `npm:${name}@${this.#installed.get(name)?.version ?? range}`;
    }
    return imports;
  }

  /** The folder whose node_modules has a listed package. Without a version, any will do. */
  parentOf(name: string, version?: string): string | undefined {
    const installed = this.#installed.get(name);
    return version === undefined || installed?.version === version ? installed?.parent : undefined;
  }

  /** How to import a package that the project does not take from the registry under this name. */
  adviceFor(name: string): string | undefined {
    const place = this.#places.get(name);
    if (place === undefined) return undefined;
    if (place.startsWith("npm:")) return `${name} is an alias in package.json. Import "${place}"`;
    const parent = this.#installed.get(name)?.parent;
    const source = `The project takes ${name} from ${place}, not from the npm registry`;
    if (parent === undefined) return `${source}. Import its files by their paths`;
    const path = relative(this.folder, Deno.realPathSync(join(parent, "node_modules", name)));
    return `${source}. Import its files by their paths, as in "${
      path.startsWith("../") ? "" : "./"
    }${path}/FILE"`;
  }

  /** Throws if the registry's copy of a package would lack a change that the project has made to it. */
  checkUnchanged(name: string, version: string): void {
    const file = this.#changes.get(`${name}@${version}`) ?? this.#changes.get(name);
    if (file === undefined) return;
    throw new NineError(
      "ESTALE",
      `${file} changes the package ${name}, and the registry's copy lacks that change. ` +
        "List the packages that the script imports in package.json, and install them into node_modules",
    );
  }

  async #addListed(folder: string, manifest: z.infer<typeof PACKAGE>): Promise<void> {
    const listed = {
      ...manifest.devDependencies,
      ...manifest.optionalDependencies,
      ...manifest.dependencies,
    };
    for (const [name, range] of Object.entries(listed)) {
      (PLACE.test(range) ? this.#places : this.#ranges).set(name, range);
      for (const parent of foldersUpFrom(folder)) {
        const path = join(parent, "node_modules", name);
        const installed = await readPackage(path);
        if (!installed) continue;
        this.files.push(join(path, "package.json"));
        this.#installed.set(name, { parent, version: installed.version });
        // `npm link` and workspaces leave a link to the package's sources.
        const real = await Deno.realPath(path);
        if (!real.includes("/node_modules/")) this.#places.getOrInsert(name, real);
        break;
      }
    }
  }

  async #addWorkspaces(folder: string, { workspaces }: z.infer<typeof PACKAGE>): Promise<void> {
    for (const path of globSync(workspaces.map((glob) => join(glob, "package.json")), { cwd: folder })) {
      if (path.includes("node_modules/")) continue;
      const member = dirname(join(folder, path));
      const name = (await readPackage(member))?.name;
      if (name && !this.#installed.has(name)) this.#places.getOrInsert(name, member);
    }
  }

  #addChanges(folder: string, { overrides, resolutions, pnpm }: z.infer<typeof PACKAGE>): void {
    for (const [key, place] of Object.entries({ ...overrides, ...resolutions, ...pnpm?.overrides })) {
      // A key may begin with the package's dependents, and end with a range.
      const name = /((?:@[^/>@]+\/)?[^/>@]+)(?:@[^/]*)?$/.exec(key)?.[1];
      if (name && LOCAL_PLACE.test(String(place))) this.#changes.set(name, join(folder, "package.json"));
    }
    for (const path of globSync("patches/*.patch", { cwd: folder })) {
      // patch-package writes @scope+name+1.0.0.patch, and pnpm @scope__name@1.0.0.patch.
      const [, name, version] =
        /^patches\/(.+?)(?:[+@](\d+\.\d+\.\d+[^+]*?)(?:\+.*|\.dev)?)?\.patch$/.exec(path) ??
          [];
      if (!name) continue;
      this.files.push(join(folder, path));
      this.#changes.set(name.replace(/\+|__/, "/") + (version ? `@${version}` : ""), join(folder, path));
    }
  }
}

/** The folder, and those above it. */
export function foldersUpFrom(folder: string): string[] {
  return dirname(folder) === folder ? [folder] : [folder, ...foldersUpFrom(dirname(folder))];
}

async function readPackage(folder: string): Promise<z.infer<typeof PACKAGE> | undefined> {
  const path = join(folder, "package.json");
  if (!statOf(path)?.isFile) return undefined;
  const text = await ignoreErrno(["ENOENT", "EACCES"], Deno.readTextFile(path));
  try {
    return text === undefined ? undefined : PACKAGE.parse(JSON.parse(text.trim()));
  } catch (thrown) {
    throw new NineError("EINVAL", `${path} is not a valid package.json: ${reasonOf(thrown)}`);
  }
}
