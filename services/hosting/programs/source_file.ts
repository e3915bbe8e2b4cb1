/** Decides which file is a server's code, and whether the node runs a copy of it. */
import { dirname, resolve } from "node:path";
import { isWithin } from "../../../os/mod.ts";
import { codeIndex, type WantedServer } from "../../../node/config/mod.ts";
import { withUserFolder } from "../../../node/users/mod.ts";
import type { Program } from "./copy_program.ts";
import { isInBin, isInstalled } from "./is_installed.ts";

/** The module, program or script. Undefined for built-in servers and installed software, which are never copied. */
export function sourceFile(home: string, { module, exec }: WantedServer): string | undefined {
  if (module !== undefined) return pathIn(home, module);
  const word = exec?.[codeIndex(exec)];
  if (word === undefined || !word.includes("/")) return undefined;
  const path = pathIn(home, word);
  return isInstalled(path) ? undefined : path;
}

export function programOf(home: string, { exec = [], grants }: WantedServer, source: string): Program {
  return {
    source,
    interpreter: codeIndex(exec) > 0 ? exec[0] : undefined,
    read: grants?.read?.map((path) => pathIn(home, path)) ?? [],
    write: grants?.write?.map((path) => pathIn(home, path)) ?? [],
  };
}

/** Entries that Lux9 0.3.0 has stored run these programs in place, with the same measurement, until `add` or `swap` has copied them. */
export function canRunInPlace(home: string, entry: WantedServer, source: string): boolean {
  if (entry.exec === undefined) return false;
  const { read } = programOf(home, entry, source);
  return isInBin(source) || codeIndex(entry.exec) > 1 ||
    read.some((folder) => isWithin(dirname(source), folder));
}

/** A path of lux9.yaml as an absolute one. */
export function pathIn(home: string, path: string): string {
  return resolve(home, withUserFolder(path));
}
