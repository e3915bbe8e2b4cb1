import { readdir } from "node:fs/promises";
import { join } from "node:path";

/** A line of a wheel's RECORD with a shared library. The group is the name that is imported. */
const NATIVE_FILE = /^([^/.,\n]+)[^,\n]*\.so(?:\.\d+)*,/gm;

/** The installed packages that have native code: the name on PyPI, by the name that is imported, as `{PIL: "pillow"}`. */
export async function nativePackages(folder: string): Promise<Record<string, string>> {
  const names = new Map<string, string>();
  for (const info of (await readdir(folder)).filter((name) => name.endsWith(".dist-info")).sort()) {
    const record = await Deno.readTextFile(join(folder, info, "RECORD"));
    for (const [, imported] of record.matchAll(NATIVE_FILE)) names.set(imported, info.split("-")[0]);
  }
  return Object.fromEntries(names);
}
