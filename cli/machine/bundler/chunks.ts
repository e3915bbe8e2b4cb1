/** Turns esbuild's output into the files of `dist/`. Every replacement keeps its length, so source maps stay right. */
import assert from "node:assert/strict";
import { basename } from "node:path";
import type { Metafile, OutputFile } from "esbuild";
import { sha256 } from "../../../node/releases/manifest/mod.ts";
import { TO_ROOT } from "./layout.ts";
import { linesOnly } from "./source_map.ts";

/** esbuild's `[hash]` has so many characters. */
const HASH_CHARS = 8;
const CHUNK_IMPORT = /"\.\/(\w{8}\.js)"/g;
const LAZY_IMPORT = /\bimport(?=\("\.\/\w+\.js"\))/g;
/** At its start Deno would read every module that an `import("…")` spells out. */
const LAZY_LOADER = "function __lazy(name){return import(import.meta.resolve(name))}\n";

/** The contents of one isolate's modules and source maps, by file name. `root` is the URL of the program's folder. */
export function finishChunks(
  outputs: readonly OutputFile[],
  metafile: Metafile,
  root: string,
): Map<string, string> {
  const names = stableNames(metafile);
  const files = new Map<string, string>();
  for (const { path, text } of outputs) {
    const name = names.get(basename(path, ".map"))!;
    if (path.endsWith(".map")) {
      files.set(`${name}.map`, linesOnly(text).replaceAll(`"${TO_ROOT}/`, () => `"${root}/`));
      continue;
    }
    const code = text.replace(CHUNK_IMPORT, (_, chunk) => `"./${names.get(chunk) ?? chunk}"`);
    const lazy = code.replace(LAZY_IMPORT, "__lazy");
    files.set(name, `${lazy}${lazy === code ? "" : LAZY_LOADER}//# sourceMappingURL=${name}.map\n`);
  }
  return files;
}

/**
 * Names each chunk after one of its source files. esbuild names it after its contents, so one edit would change all
 * chunks that import it, directly or not, and an update would have to send them all.
 */
function stableNames({ outputs }: Metafile): Map<string, string> {
  const names = new Map<string, string>();
  for (const [path, { entryPoint, inputs }] of Object.entries(outputs)) {
    if (path.endsWith(".map")) continue;
    const name = basename(path);
    const key = entryPoint ? `entry ${entryPoint}` : Object.keys(inputs).sort()[0] ?? name;
    names.set(name, name === "main.js" ? name : `${sha256(key).slice(0, HASH_CHARS)}.js`);
  }
  assert.equal(new Set(names.values()).size, names.size, "Two chunks have the same name");
  return names;
}
