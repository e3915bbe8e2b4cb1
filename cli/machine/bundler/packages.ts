/** Lets esbuild find npm packages in Deno's cache, in the versions that deno.lock names. */
import { isBuiltin } from "node:module";
import { dirname, join } from "node:path";
import type { Plugin, ResolveResult } from "esbuild";
import { NineError } from "../../../os/mod.ts";

/** A package's id is `NAME@VERSION`. The versions of its peers may follow. */
type Locked = Readonly<Record<string, { dependencies?: string[]; optionalDependencies?: string[] }>>;

const PACKAGE_NAME = /^(@[^/]+\/)?[^/@]+/;
/** A file below the work folder, with the `NAME@VERSION` of its package. */
export const PACKAGE_FILE = /(?:^|\/)npm\/((?:@[^/]+\/)?[^/]+)\/node_modules\/(?:@[^/]+\/)?[^/]+\/(.*)$/;
/** Code that looks for files beside itself would not find them from a bundle. */
const USES_OWN_PLACE = /^(?!\s*(\/\/|\/?\*)).*\b(import\.meta|__dirname|__filename)\b/m;
/** Deno loads these from their own folders. ssdp reads its package.json, and the other imports ssdp. */
const NOT_BUNDLED = ["@achingbrain/ssdp", "@achingbrain/nat-port-mapper"];

const nameOf = (specifier: string): string => PACKAGE_NAME.exec(specifier)![0];
const withoutPeers = (id: string): string => id.replace(/(@\d[^_]*)_.*/, "$1");

/**
 * `cache` is the folder `npm` of DENO_DIR. Each package gets a link in `work`, at npm/NAME@VERSION/node_modules/NAME. So
 * esbuild applies its `exports` as Node.js would, and the output names neither this machine's paths nor its registry.
 */
export async function packagesPlugin(program: string, cache: string, work: string): Promise<Plugin> {
  const lock = JSON.parse(await Deno.readTextFile(join(program, "deno.lock")));
  const locked: Locked = lock.npm;
  const ids = Object.keys(locked).map(withoutPeers);
  const own: string[] = lock.workspace.dependencies.map((specifier: string) => specifier.replace("npm:", ""));
  const dependencies = new Map(
    Object.entries(locked).map(([id, { dependencies = [], optionalDependencies = [] }]) => [
      withoutPeers(id),
      [id, ...dependencies, ...optionalDependencies],
    ]),
  );
  await linkPackages(new Set(ids), cache, work);

  function idFor(name: string, importer: string): string | undefined {
    const parent = PACKAGE_FILE.exec(importer)?.[1];
    const listed = (parent ? dependencies.get(parent)! : own).find((id) => nameOf(id) === name);
    // The lock file leaves out the version of a package that it has only once.
    return listed && listed !== name ? withoutPeers(listed) : ids.find((id) => nameOf(id) === name);
  }

  const resolved = new Map<string, Promise<ResolveResult>>();
  return {
    name: "packages",
    setup({ onLoad, onResolve, resolve }) {
      onResolve({ filter: /^[^./#]/ }, ({ path, importer, kind, pluginData }) => {
        if (pluginData === "linked") return undefined;
        if (path.startsWith("node:") || isBuiltin(path)) {
          const builtin = path.replace(/^(node:)?/, "node:");
          if (kind === "require-call") return { path: builtin, namespace: "required" };
          return { path: builtin, external: true, sideEffects: false };
        }
        if (NOT_BUNDLED.includes(nameOf(path))) return { external: true };
        // A lazy import of a package would keep all its exports in the bundle, so it is left to Deno.
        if (kind === "dynamic-import" && !PACKAGE_FILE.test(importer)) return { external: true };
        const id = idFor(nameOf(path), importer);
        if (id === undefined) return undefined;
        return resolved.getOrInsertComputed(
          `${id} ${path} ${kind}`,
          () => resolve(path, { kind, resolveDir: join(work, "npm", id), pluginData: "linked" }),
        );
      });
      // CommonJS packages require built-in modules, but an ES module has no `require`.
      onLoad({ filter: /^/, namespace: "required" }, ({ path }) => ({
        contents: `module.exports = process.getBuiltinModule("${path}");`,
      }));
      onLoad({ filter: /\/node_modules\/.*\.[cm]?js$/ }, async ({ path }) => {
        const text = await Deno.readTextFile(path);
        if (USES_OWN_PLACE.test(text)) {
          throw new NineError(
            "EINVAL",
            `${path} depends on its own location: add its package to NOT_BUNDLED in cli/machine/bundler/packages.ts`,
          );
        }
        // A checkout has the source maps of packages and an installation does not, yet both must build the same bytes.
        return { contents: text.replace(/^\/\/# sourceMappingURL=.*/gm, "") };
      });
    },
  };
}

/** Deno keeps a package in REGISTRY/NAME/VERSION, where the registry of a mirror may have several folders. */
async function linkPackages(ids: Set<string>, cache: string, work: string): Promise<void> {
  const folders = [cache];
  for (const folder of folders) {
    for await (const entry of Deno.readDir(folder)) {
      if (!entry.isDirectory) continue;
      const name = /(@[^/]+\/)?[^/]+$/.exec(folder)![0];
      const id = `${name}@${entry.name}`;
      if (ids.delete(id)) {
        const link = join(work, "npm", id, "node_modules", name);
        await Deno.mkdir(dirname(link), { recursive: true });
        await Deno.symlink(join(folder, entry.name), link);
      } else if (folder === cache || !/^\d+\.\d+\.\d/.test(entry.name)) {
        folders.push(join(folder, entry.name));
      }
    }
  }
}
