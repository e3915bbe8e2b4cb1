/** Reads a script's list of data files, such as `lux9_files = ["settings.ini", "templates/"]`, without running the script. */
import { glob, readdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { isWithin, NineError } from "../../../os/mod.ts";
import { statOf } from "../source_watch.ts";

const ASSIGNMENT = /^\uFEFF?lux9_files\b.*?=\s*|^lux9_files\./gm;
const LIST = /^[[(]((?:"[^"\\\n]*"|'[^'\\\n]*'|#.*\r?\n|[\s,])*)[\])][ \t]*(?:#|\r?\n|$)/;
const ITEM = /#.*|"([^"]*)"|'([^']*)'/g;
/** Hidden files, and what Python and the build write beside the sources. */
const SKIPPED = /^\.|^(__pycache__|module\.wasm)$/;
const FILES_MAX = 10_000;

/** The files and folders that the list names or matches. */
export async function declaredPaths(
  source: string,
  folder: string,
  onProblem: (text: string) => void,
): Promise<string[]> {
  const paths: string[] = [];
  for (const { 0: start, index } of source.matchAll(ASSIGNMENT)) {
    const list = LIST.exec(source.slice(index + start.length))?.[1];
    if (list === undefined) {
      onProblem('lux9_files must be a list of plain strings, as ["settings.ini", "templates/"]');
    }
    for (const [, double, single] of list?.matchAll(ITEM) ?? []) {
      const text = double ?? single;
      if (text === undefined) continue;
      const matches = statOf(resolve(folder, text))
        ? [text]
        : await Array.fromAsync(glob(text, { cwd: folder }));
      const found = matches.map((match) => resolve(folder, match)).sort();
      if (found.length === 0) onProblem(`${text} in lux9_files matches no file in ${folder}`);
      else if (found.every((path) => isWithin(path, folder))) paths.push(...found);
      else {
        onProblem(
          `${text} in lux9_files is outside of the script's folder: move it there, or give it by a recipe's using`,
        );
      }
    }
  }
  return paths;
}

/** It follows links, except those that lead back to a folder above them. */
export async function filesBelow(top: string, wanted = /./): Promise<string[]> {
  const files: string[] = [];
  async function visit(folder: string, above: readonly string[]): Promise<void> {
    const real = await Deno.realPath(folder);
    if (above.some((one) => isWithin(one, real))) return;
    for (const name of (await readdir(folder)).sort()) {
      const path = join(folder, name);
      const info = SKIPPED.test(name) ? undefined : statOf(path);
      if (info?.isDirectory) await visit(path, [...above, real]);
      else if (info?.isFile && wanted.test(name)) files.push(path);
      if (files.length > FILES_MAX) {
        throw new NineError(
          "E2BIG",
          `${top} has more than ${FILES_MAX} files, which is too many to pack into a translator`,
        );
      }
    }
  }
  await visit(top, []);
  return files;
}
