/** Finds patches in node_modules that a bundle lacks, because it has the package's variant for browsers. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { statOf } from "../source_watch.ts";
import type { InstalledPackage } from "./module_graph.ts";

export interface LeftOut {
  /** The files of code that were compared. A later patch to one of them must cause a build, and so the warning. */
  readonly compared: string[];
  readonly patched: string[];
}

/** Compares the code that is not `bundled` with the copy of the same version among the `downloaded` packages, if there is one. */
export function leftOutOf(
  { name, folder }: InstalledPackage,
  downloaded: readonly InstalledPackage[],
  bundled: ReadonlySet<string>,
): LeftOut {
  const copies = downloaded.filter((one) => one.name === name && one.folder !== folder);
  const version = copies.length > 0 && versionIn(folder);
  const original = copies.find((one) => one.version === version);
  const found: LeftOut = { compared: [], patched: [] };
  if (!original) return found;
  for (const path of globSync("**/*.{js,cjs,mjs}", { cwd: original.folder }).sort()) {
    const own = join(folder, path);
    const theirs = join(original.folder, path);
    if (bundled.has(own) || !statOf(own)?.isFile || !statOf(theirs)?.isFile) continue;
    found.compared.push(own);
    if (!readFileSync(own).equals(readFileSync(theirs))) found.patched.push(own);
  }
  return found;
}

export function patchWarning(path: string): string {
  return `Warning: ${path} differs from the registry's copy, but the translator does not contain this file. ` +
    "The build uses the package's variant for browsers: patch that variant's file too, or import the patched file by its path\n";
}

function versionIn(folder: string): unknown {
  return JSON.parse(readFileSync(join(folder, "package.json"), "utf8").trim()).version;
}
