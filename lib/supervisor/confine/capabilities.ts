import { c } from "../../../os/libc/mod.ts";
import type { PathRule } from "./landlock.ts";
import { type Steps, words } from "./launcher.ts";
import { foldersAbove } from "./paths.ts";

/** The capabilities that a server of root may keep. With them it serves the files of all users. Landlock and seccomp still hold. */
export const CAPABILITY = {
  CAP_DAC_OVERRIDE: 1,
  CAP_FOWNER: 3,
  CAP_FSETID: 4,
  CAP_SETGID: 6,
  CAP_SETUID: 7,
} as const;
export type Capability = keyof typeof CAPABILITY;

const LINUX_CAPABILITY_VERSION_3 = 0x20080522;

/** Root's server keeps none, unless it was granted paths, or its own files are in another user's private folder. */
export async function capabilitiesFor(
  granted: readonly PathRule[],
  own: readonly PathRule[],
): Promise<Capability[]> {
  if (c.geteuid() !== 0) return [];
  const wanted: Capability[] = granted.some(({ use }) => use === "write")
    ? ["CAP_DAC_OVERRIDE", "CAP_FOWNER", "CAP_FSETID", "CAP_SETGID", "CAP_SETUID"]
    : granted.length > 0 || await isClosedToRoot(own)
    ? ["CAP_DAC_OVERRIDE"]
    : [];
  if (wanted.length === 0) return [];
  const permitted = parseInt(/^CapPrm:.*(\w\w)$/m.exec(await Deno.readTextFile("/proc/self/status"))![1], 16);
  return wanted.filter((name) => permitted & 1 << CAPABILITY[name]);
}

/** With no_new_privs set, exec gives none of the others back, not even to root. */
export function addCapabilities(steps: Steps, kept: readonly Capability[]): void {
  const bits = kept.reduce((bits, name) => bits | 1 << CAPABILITY[name], 0);
  // Effective, permitted and inheritable, for the low and the high 32.
  steps.add(
    "Drop capabilities",
    "capset",
    words(4, LINUX_CAPABILITY_VERSION_3, 0),
    words(4, bits, bits, 0, 0, 0, 0),
  );
}

async function isClosedToRoot(rules: readonly PathRule[]): Promise<boolean> {
  const needs = new Map(rules.flatMap(({ path }) => foldersAbove(path)).map((folder) => [folder, 0o1]));
  for (const { path, use, isFolder } of rules) needs.set(path, use === "write" ? 0o7 : isFolder ? 0o5 : 0o4);
  const closed = await Promise.all(Array.from(needs, async ([path, bits]) => {
    const { uid, mode } = await Deno.stat(path);
    return uid !== 0 && (mode! & bits) !== bits;
  }));
  return closed.includes(true);
}
