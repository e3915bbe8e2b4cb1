/**
 * Rewrites the expressions whose meaning depends on where their module is, since bundling moves the module. No line is
 * added or removed above any code, so source maps stay right.
 */
import { dirname, join } from "node:path";
import { NineError } from "../../../os/mod.ts";
import { CONFINED_PROGRAMS, outputFolder, TO_ROOT } from "./layout.ts";

export interface Relocated {
  readonly text: string;
  /** The source files that the module starts as Workers or as confined processes. */
  readonly workers: readonly string[];
}

/** It imports the module of a Worker, whose URL was relocated where that Worker is started. */
const WORKER_LOADER = "os/nested_worker.ts";
/** The word `import` wherever the patterns below could match it. */
const KEYWORD = /\bimport(?=\.meta\b|\((?!\s*"[^"]*"\s*[,)]))/g;
const HIDDEN_KEYWORD = "\0hidden\0";
/** Stands for the URL of another isolate's first module, until `import.meta` has been rewritten. */
const ISOLATE_MARK = /"\.\0([^"]+)"/g;
const LAZY_IMPORT = /\bimport\(\s*import\.meta\.resolve\(\s*("\.[^"]+"),?\s*\),?\s*\)/g;
const COMPUTED_IMPORT = /\bimport\(\s*import\.meta\.resolve\(\s*([\w.]+|`[^`]+`),?\s*\),?\s*\)/g;
const MODULE_NAME = /(?<!from )"\.\.?\/[^"]+\.ts"/g;
/** Matches an `import()` unless it names a literal, a package, or a file in a package. */
const UNKNOWN_IMPORT =
  /(?<![.\w])import\((?!\s*("[^"]+"\s*[,)]|(new URL\("[^"]+", )?import\.meta\.resolve\("[^.]))/g;
const MODULE_URL =
  /(?<=new URL\(\s*)"([^"]+\.ts)"(?=,\s*import\.meta\.url)|(?<=import\.meta\.resolve\(\s*)"(\.[^"]+\.ts)"/g;
const WORKER_START = /Worker(Thread)?(<[^()]*>)?\(\s*(new URL|import\.meta\.resolve)\(\s*$/;
/** All of `import.meta` but the resolution of a package, which is the same everywhere. */
const META = /\bimport\.meta\b(?!\.resolve\(\s*"[^.])(\.url|\.main|\.resolve(?=\(\s*["`]\.))?/g;

/**
 * `path` is the module's place in the program's folder, and `isEntry` says whether its isolate starts with it. Throws for
 * an expression that would go wrong in a bundle. `root` is the URL of the program's folder, as a bundled module would name it.
 */
export async function relocate(
  path: string,
  source: string,
  isEntry: boolean,
  root = TO_ROOT,
): Promise<Relocated> {
  let text = await hideMentions(source);
  const workers: string[] = [];
  const ownUrl = `new URL("${root}/${path}", import.meta.url).href`;

  /** Replaces each match, and keeps its line breaks. */
  function replace(pattern: RegExp, replacement: (match: RegExpExecArray) => string): void {
    for (const match of [...text.matchAll(pattern)].reverse()) {
      const lineBreaks = match[0].replace(/[^\n]/g, "");
      text = text.slice(0, match.index) + replacement(match) + lineBreaks +
        text.slice(match.index + match[0].length);
    }
  }

  function refuse({ index }: RegExpExecArray, advice: string): never {
    const line = text.slice(0, index).split("\n").length;
    throw new NineError("EINVAL", `${path}:${line} cannot be bundled: ${advice}`);
  }

  // The bundler follows only literal imports. A module that was loaded from source would have its own copy of every class.
  replace(LAZY_IMPORT, ([, name]) => `import(${name})`);
  replace(COMPUTED_IMPORT, (match) => {
    const names = source.match(MODULE_NAME) ??
      refuse(match, "name each possible module in this file, by its relative path");
    const rows = [...new Set(names)].map((name) => `[${name}, () => import(${name})]`);
    return `new Map([${rows.join(", ")}]).get(${match[1]})()`;
  });
  if (path !== WORKER_LOADER) {
    replace(UNKNOWN_IMPORT, (match) => refuse(match, 'write import(import.meta.resolve("./…"))'));
  }

  // Any other module that is named by its URL is the program of a process, and runs from source.
  replace(MODULE_URL, (match) => {
    const target = join(dirname(path), match[1] ?? match[2]);
    const isWorker = target.endsWith("worker.ts") || WORKER_START.test(text.slice(0, match.index));
    if (!isWorker && !CONFINED_PROGRAMS.includes(target)) return match[0];
    workers.push(target);
    return `".\0${outputFolder(target)}"`;
  });

  // Assets stay beside the source, so the module keeps the URL of its source file.
  replace(META, (match) => {
    switch (match[1]) {
      case ".url":
        return ownUrl;
      case ".main":
        return String(isEntry);
      case ".resolve":
        return `((name) => new URL(name, ${ownUrl}).href)`;
      default:
        return refuse(match, "use import.meta.url, import.meta.main, or import.meta.resolve with a literal");
    }
  });
  replace(ISOLATE_MARK, ([, folder]) => `new URL("../${folder}/main.js", import.meta.url).href`);
  return { text: text.replaceAll(HIDDEN_KEYWORD, "import"), workers };
}

/** Hides the keyword in strings and comments. To tell them from code, each becomes a name that esbuild is asked to replace. */
async function hideMentions(source: string): Promise<string> {
  const define: Record<string, string> = {};
  const marked = source.replace(KEYWORD, (_, offset) => {
    define[`__word${offset}`] = `__code${offset}__`;
    return `__word${offset}`;
  });
  if (marked === source) return source;
  const { transform } = await import("esbuild");
  const { code } = await transform(marked, { loader: "ts", define });
  return source.replace(
    KEYWORD,
    (word, offset) => code.includes(`__code${offset}__`) ? word : HIDDEN_KEYWORD,
  );
}
