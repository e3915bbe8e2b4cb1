/** Finds the user's files that go into a Python translator. All others stay out, since it may be sent to other nodes. */
import { basename, dirname, join, relative, resolve } from "node:path";
import { ignoreErrno, isWithin, statIfThere } from "../../../os/mod.ts";
import { statOf } from "../source_watch.ts";
import { declaredPaths, filesBelow } from "./data_files.ts";

/** `from a.b import c` or `import a.b as c, d` */
const IMPORT = /(?:^|[;:])\s*(?:from[ \t]+([^\s.]+)\S*[ \t]+import\b|import[ \t]+([^#;\n]+))/gm;
const QUOTED = /["']([^"'\n\0]{1,255})(?=["'])/g;

export interface PythonSources {
  /** The script, the modules and packages beside it that it imports, and the files in their lists `lux9_files`. */
  readonly paths: readonly string[];
  /** The folders whose files are all among those. */
  readonly whole: readonly string[];
  /** Other files and folders that exist, and whose paths the code has in quotes. They are spelled as there. */
  readonly omitted: readonly string[];
  /** Mistakes in `lux9_files`. They fail a build, but not a watch for changes. */
  readonly problems: readonly string[];
}

export async function pythonSources(script: string): Promise<PythonSources> {
  const folder = resolve(dirname(script));
  const paths = new Set([join(folder, basename(script))]);
  const whole = new Set<string>();
  const modules = new Set<string>();
  const quoted = new Set<string>();
  const problems: string[] = [];

  async function add(path: string): Promise<void> {
    if (!statIfThere(path)?.isDirectory) paths.add(path);
    else if (!whole.has(path)) {
      whole.add(path);
      for (const file of await filesBelow(path)) paths.add(file);
    }
  }

  for (const path of paths) {
    if (!path.endsWith(".py")) continue;
    const source = await ignoreErrno(["ENOENT"], Deno.readTextFile(path)) ?? "";
    for (const name of importedNames(source)) {
      if (modules.has(name)) continue;
      modules.add(name);
      for (const found of await pathsOfModule(join(folder, name))) await add(found);
    }
    const onProblem = (text: string) => problems.push(`${relative(folder, path)}: ${text}`);
    for (const found of await declaredPaths(source, folder, onProblem)) await add(found);
    for (const [, text] of source.matchAll(QUOTED)) quoted.add(text);
  }
  const omitted = [...quoted].filter((text) => {
    const path = resolve(folder, text);
    return !paths.has(path) && !isWithin(folder, path) && statOf(path) !== undefined;
  });
  return { paths: [...paths], whole: [...whole], omitted, problems };
}

function importedNames(source: string): string[] {
  return [...source.matchAll(IMPORT)]
    .flatMap(([, from, list]) => from ?? list.split(","))
    .flatMap((item) => /^\p{ID_Continue}+/u.exec(item.trim())?.[0] ?? []);
}

async function pathsOfModule(base: string): Promise<string[]> {
  if (statOf(join(base, "__init__.py"))) return [base];
  if (statOf(`${base}.py`)) return [`${base}.py`];
  // A folder called csv is more likely to hold the user's data than a package's.
  return statOf(base)?.isDirectory ? await filesBelow(base, /\.py$/) : [];
}
