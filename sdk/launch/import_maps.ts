import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { z } from "zod";
import { readJson } from "./read_json.ts";

/** At the top of a version or published package whose code has bare imports, such as "zod". Its paths are relative. */
export const IMPORTS_FILE = "lux9-imports.json";

const IMPORTS = z.record(z.string(), z.string());
export const IMPORT_MAP = z.object({
  imports: IMPORTS.default({}),
  scopes: z.record(z.string(), IMPORTS).default({}),
});
export type ImportMap = z.infer<typeof IMPORT_MAP>;

/** The import map of a version or package, with absolute URLs. */
export async function readImports(folder: string): Promise<ImportMap | undefined> {
  const file = join(folder, IMPORTS_FILE);
  const map = await readJson(IMPORT_MAP, file);
  return map && absoluteMap(map, file);
}

/** Resolves the paths of a map that was read from `file`. */
export function absoluteMap(map: ImportMap, file: string): ImportMap {
  return withUrls(map, (text) => /^\.{0,2}\//.test(text) ? new URL(text, pathToFileURL(file)).href : text);
}

/** Applies `change` to every key and value. */
export function withUrls({ imports, scopes }: ImportMap, change: (text: string) => string): ImportMap {
  const changed = (one: ImportMap["imports"]) =>
    Object.fromEntries(Object.entries(one).map((pair) => pair.map(change)));
  return {
    imports: changed(imports),
    scopes: Object.fromEntries(Object.entries(scopes).map(([scope, one]) => [change(scope), changed(one)])),
  };
}

/** Deno's flag for a map together with Lux9's modules. No file of a version can name those, since an update moves them. */
export function importMapFlag(map: ImportMap | undefined, ofLux9: ImportMap["imports"]): string {
  const whole = { ...map, imports: { ...map?.imports, ...ofLux9 } };
  return `--import-map=data:application/json,${encodeURIComponent(JSON.stringify(whole))}`;
}
