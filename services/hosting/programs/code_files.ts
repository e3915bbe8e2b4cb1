/** Tells a program's code from its data, and from the software that is installed in its project. */
import { basename, dirname, join } from "node:path";
import { exists, ignoreErrno, isWithin, statIfThere } from "../../../os/mod.ts";

const PYTHON = /\.(py|so)$/;
/** The names of code files, by interpreter. */
const LANGUAGES: Readonly<Record<string, RegExp>> = {
  python: PYTHON,
  perl: /\.(p[lm]|so)$/,
  ruby: /\.(rb|so)$/,
  lua: /\.(lua|so)$/,
  php: /\.(php|inc)$/,
  node: /\.([cm]?[jt]s|node|wasm)$|^package\.json$/,
  bash: /\.(ba)?sh$/,
  sh: /\.sh$/,
};
const LIBRARY = /\.so(\.\d+)*$/;
const NOT_OWN = /^(\.|(node_modules|site-packages|__pycache__)$)/;
/** A subfolder counts as data once so many entries in it were no code, so that a large one does not slow a swap. */
const DATA_ENTRIES = 5000;
export const FILES_MAX = 2000;
export const SCRIPT_BYTES_MAX = 4 * 1024 * 1024;

/** The pattern for the code files of a script's language, or for the libraries of a compiled program. */
export async function languageOf(source: string, interpreter: string | undefined): Promise<RegExp> {
  using file = await Deno.open(source);
  const head = new Uint8Array(256);
  await file.read(head);
  const words = interpreter ? [interpreter] : /^#!.*/.exec(new TextDecoder().decode(head))?.[0].split(/\s/);
  const names = words?.map((word) => basename(word).replace(/[\d.]+$/, ""));
  return Object.entries(LANGUAGES).find(([name]) => names?.includes(name))?.[1] ?? LIBRARY;
}

/** The code below a folder, except in the folders `skipped`. It stops when it has found more than `FILES_MAX` files. */
export async function codeBelow(
  top: string,
  language: RegExp,
  skipped: readonly string[],
  warn?: (text: string) => void,
): Promise<string[]> {
  const files: string[] = [];
  async function search(folder: string, budget?: { folder: string; entries: number }): Promise<void> {
    const below: string[] = [];
    for await (const { name, isDirectory } of Deno.readDir(folder)) {
      if (files.length > FILES_MAX) return;
      if (budget && budget.entries-- <= 0) {
        return warn?.(
          `${budget.folder} has over ${DATA_ENTRIES} data files, so this version leaves out any code in it: keep code in another folder`,
        );
      }
      if (NOT_OWN.test(name)) continue;
      if (isDirectory) below.push(join(folder, name));
      else if (language.test(name)) {
        files.push(join(folder, name));
        if (budget) budget.entries = Infinity;
      }
    }
    for (const path of below) {
      if (skipped.includes(path) || ["pyvenv.cfg", "conda-meta"].some((mark) => exists(join(path, mark)))) {
        continue;
      }
      // Each subfolder of a folder with code is judged by itself.
      const next = budget && budget.entries < Infinity ? budget : { folder: path, entries: DATA_ENTRIES };
      await ignoreErrno(["EACCES", "ENOENT"], search(path, next));
    }
  }
  await ignoreErrno(["ENOENT", "ENOTDIR", "ENAMETOOLONG"], search(top));
  return files;
}

/**
 * The modules and packages beside a Python script that it imports. Its folder may hold much else, which it must not get.
 * Also all code of each of the `granted` folders from which it imports something.
 */
export async function importedBy(
  script: string,
  language: RegExp,
  granted: readonly string[],
  skipped: readonly string[],
  warn?: (text: string) => void,
): Promise<string[]> {
  if (language !== PYTHON) return [];
  const folder = dirname(script);
  const files = new Set([script]);
  const names = new Set<string>();
  const unused = new Set(granted);
  for (const file of files) {
    const info = statIfThere(file);
    if (files.size > FILES_MAX || !info?.isFile) continue;
    if (info.size > SCRIPT_BYTES_MAX) {
      if (!LIBRARY.test(file)) {
        warn?.(
          `${file} has over ${SCRIPT_BYTES_MAX} bytes, so this version may lack the modules that it imports: import them in a smaller file too`,
        );
      }
      continue;
    }
    const statements = (await Deno.readTextFile(file)).matchAll(
      /(?:^|[;:])[ \t]*(?:from[ \t]+(\w+)\b[\w.]*[ \t]+import|import[ \t]+([\w., \t]+))/gm,
    );
    for (const part of statements.flatMap(([, from, list]) => (from ?? list).split(","))) {
      const name = /\w+/.exec(part)?.[0];
      if (name === undefined || names.has(name)) continue;
      names.add(name);
      const path = join(folder, name);
      if (exists(`${path}.py`)) files.add(`${path}.py`);
      for (const found of await codeBelow(path, language, [], warn)) files.add(found);
      for (const other of unused) {
        if (basename(other) !== name && ![name, `${name}.py`].some((one) => exists(join(other, one)))) {
          continue;
        }
        unused.delete(other);
        for (const found of await codeBelow(other, language, skipped, warn)) files.add(found);
      }
    }
  }
  return [...files];
}

export function overlaps(path: string, others: readonly string[]): boolean {
  return others.some((other) => isWithin(path, other) || isWithin(other, path));
}
