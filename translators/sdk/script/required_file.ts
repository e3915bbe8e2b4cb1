import { realpath, stat } from "node:fs/promises";
import { resolve } from "node:path";
import type { OnResolveArgs } from "esbuild";

/**
 * The file that Node loads for a relative `require` in JavaScript. esbuild would prefer `a.ts` and `a.jsx` to `a.js`.
 * Undefined where Node finds nothing, or where a folder's package.json decides.
 */
export async function requiredFile(
  { path, importer, namespace, kind, resolveDir }: OnResolveArgs,
): Promise<string | undefined> {
  const isRelativeRequire = kind === "require-call" && namespace === "file" && /^\.\.?\//.test(path);
  if (!isRelativeRequire || !/\.c?js$/.test(importer)) return undefined;
  const endings = /\/\.{0,2}$/.test(path) ? [] : ["", ".js", ".json"];
  for (const ending of [...endings, "/package.json", "/index.js", "/index.json"]) {
    const file = resolve(resolveDir, path) + ending;
    if (!await stat(file).then((found) => found.isFile(), () => false)) continue;
    return ending === "/package.json" ? undefined : await realpath(file);
  }
}
