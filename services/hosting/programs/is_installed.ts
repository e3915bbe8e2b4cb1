import { basename, dirname, join } from "node:path";
import { exists } from "../../../os/mod.ts";

const SYSTEM = /^\/(usr|s?bin|opt|nix|gnu|snap)\//;
/** Where tools such as pipx, cargo and nvm install for one user. */
const OF_A_USER = /\/(\.(local|cargo)\/bin\/[^/]+$|\.(nvm|pyenv|rbenv|asdf|sdkman|linuxbrew|nix-profile)\/)/;
/** Beside the `bin` of a virtual environment, a conda environment, Node.js and Java. */
const MARKS = ["pyvenv.cfg", "conda-meta", "lib/node_modules", "lib/jvm.cfg"];
const INTERPRETER = /^(python|perl|ruby|lua|php|node|deno|bun)[\d.]*$/;

/** Whether a program is installed software. A package manager keeps that up to date, and it needs the files around it. */
export function isInstalled(path: string): boolean {
  if (SYSTEM.test(path)) return true;
  if (!isInBin(path)) return false;
  return OF_A_USER.test(path) || INTERPRETER.test(basename(path)) ||
    MARKS.some((mark) => exists(join(path, "../..", mark)));
}

export function isInBin(path: string): boolean {
  return /^s?bin$/.test(basename(dirname(path)));
}
