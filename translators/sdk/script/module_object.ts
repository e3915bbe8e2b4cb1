/** Many CommonJS files run their own command line or tests unless `module.parent` shows that another file has required them. */

/** esbuild's helper creates each file's `module` with this. */
const CREATION = "(mod = { exports: {} }).exports";

/** Gives the `module` of each CommonJS file a parent. It adds no line, so the source map stays valid. */
export function withModuleParents(bundle: string): string {
  return bundle.replace(CREATION, "(mod = { exports: {}, parent: { exports: {} } }).exports");
}
