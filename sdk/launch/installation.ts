import IMPORT_MAP from "./import_map.json" with { type: "json" };
import { PROGRAM_ROOT } from "../../os/mod.ts";

/** A file of this installation of Lux9, by its path from the top. */
export function installed(path: string): string {
  return `${PROGRAM_ROOT}/${path}`;
}

/** The modules of Lux9 that a server may import, with their URLs in this installation. */
export const LUX9_IMPORTS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(IMPORT_MAP.imports).map(([name, path]) => [name, new URL(path, import.meta.url).href]),
);

/** Makes Deno ignore the files and settings of whatever project a server's code lies in. */
export const PLAIN_FLAGS: readonly string[] = ["--quiet", "--no-config", "--no-remote"];
export const PLAIN_ENV = { DENO_NO_PACKAGE_JSON: "1", DENO_NO_UPDATE_CHECK: "1" } as const;
