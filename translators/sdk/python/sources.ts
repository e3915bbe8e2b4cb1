import { basename, dirname, join } from "node:path";
import { statIfThere, unless } from "../../../os/mod.ts";
import { stampsBelow } from "../source_watch.ts";

export const REQUIREMENTS = "requirements.txt";
/** `from a.b import c` or `import a.b as c, d` */
const IMPORT = /(?:^|[;:])\s*(?:from[ \t]+([^\s.]+)\S*[ \t]+import\b|import[ \t]+([^#;\n]+))/gm;

/**
 * The paths of a script and of the modules and packages beside it that it imports. Other files stay out of the translator,
 * which may be sent to other nodes.
 */
export async function pythonSources(script: string): Promise<string[]> {
  const folder = dirname(script);
  const paths = new Set([join(folder, basename(script))]);
  const names = new Set<string>();
  for (const path of paths) {
    if (!path.endsWith(".py")) continue;
    for (const name of importedNames(await unless(["ENOENT"], Deno.readTextFile(path)) ?? "")) {
      if (names.has(name)) continue;
      names.add(name);
      for (const file of await filesOfModule(join(folder, name))) paths.add(file);
    }
  }
  return [...paths];
}

function importedNames(source: string): string[] {
  return [...source.matchAll(IMPORT)]
    .flatMap(([, from, list]) => from ?? list.split(","))
    .flatMap((item) => /^\p{ID_Continue}+/u.exec(item.trim())?.[0] ?? []);
}

async function filesOfModule(base: string): Promise<string[]> {
  if (!statIfThere(base)?.isDirectory) return statIfThere(`${base}.py`) ? [`${base}.py`] : [];
  const isPackage = statIfThere(join(base, "__init__.py")) !== undefined;
  if (!isPackage && statIfThere(`${base}.py`)) return [`${base}.py`];
  // A folder called csv is more likely to hold the user's data than a package's.
  return [...(await stampsBelow(base, new Map(), isPackage ? /./ : /\.py$/)).keys()];
}
