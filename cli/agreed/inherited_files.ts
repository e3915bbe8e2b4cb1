/**
 * The files that the shell has opened for the command, as with `< FILE` and `>> FILE`. It did so before the lock was taken, so they
 * cannot show what an earlier holder has changed in a synced folder since.
 */
import { readdirSync, readlinkSync } from "node:fs";
import { basename, dirname } from "node:path";
import { ignoreErrnoSync } from "../../os/mod.ts";
import { visible } from "../base/output.ts";

/** A synced folder gives a file this name before it removes it. */
const SET_ASIDE = ".lux9-old-";
const REMEDY = "Open the file inside the command, as in lux9 lock NAME sh -c 'COMMAND < INPUT >> OUTPUT'";

/** Why the command must not run, if it would get an outdated file. */
export function outdatedFileText(): string | undefined {
  const old = openPaths().find((path) => basename(path).startsWith(SET_ASIDE));
  if (old === undefined) return undefined;
  return `The command did not run: the shell has opened a file in ${visible(dirname(old))} for it, ` +
    `which another node has changed since. ${REMEDY}`;
}

/** The remedy, if the text names one of these files. A synced folder replaces no file that is open for writing. */
export function remedyForOpenFile(text: string): string | undefined {
  const isNamed = openPaths().some((path) => text.includes(`${visible(path)}:`));
  return isNamed ? `The shell has opened that file for the command. ${REMEDY}` : undefined;
}

function openPaths(): string[] {
  return readdirSync("/proc/self/fd")
    .flatMap((fd) => ignoreErrnoSync(["ENOENT"], () => readlinkSync(`/proc/self/fd/${fd}`)) ?? []);
}
