import { dirname } from "node:path";
import type { Ability } from "./skip.ts";
import { LAUNCHER } from "../../os/mod.ts";

/** Nobody in particular: files of root are others' to it. */
export const NOBODY = 65534;
const CHECKOUT = dirname(LAUNCHER);

/** Words that make what follows run as that user; they exec it. The checkout can be read then, wherever it is. */
export function asUser(uid = NOBODY): string[] {
  return [...opened(), "setpriv", "--reuid", String(uid), "--regid", String(uid), "--clear-groups"];
}

/**
 * Where the checkout lies in a folder that others cannot enter, as `/root`, what follows sees another folder in its place,
 * with the checkout alone in it. Nobody else does, and it goes with the process.
 */
function opened(): string[] {
  const closed = closedFolder();
  if (closed === undefined) return [];
  const script = `
    mount --bind "$2" /mnt && mount -t tmpfs -o mode=755 lux9 "$1" && mkdir -p "$2" && mount --move /mnt "$2" || exit
    shift 2; exec "$@"`;
  return ["unshare", "--mount", "--propagation", "private", "sh", "-c", script, "sh", closed, CHECKOUT];
}

/** The first folder on the way to the checkout that others cannot enter. */
function closedFolder(): string | undefined {
  let closed: string | undefined;
  for (let folder = dirname(CHECKOUT); folder !== "/"; folder = dirname(folder)) {
    if (((Deno.statSync(folder).mode ?? 0) & 0o1) === 0) closed = folder;
  }
  return closed;
}

/** Files can be given to any user. */
export const ROOT: Ability = {
  reason: "giving files to other users needs root",
  isThere: () => Deno.uid() === 0,
};

/** Some containers keep this from their root. */
export const DEVICES: Ability = {
  reason: "making devices needs root",
  isThere() {
    const folder = Deno.makeTempDirSync({ prefix: "lux9-" });
    try {
      return runs([], "mknod", `${folder}/null`, "c", "1", "3");
    } finally {
      Deno.removeSync(folder, { recursive: true });
    }
  },
};

/** A test can become another user, whom permission bits hold, and run `lux9` as that. */
export const UNPRIVILEGED: Ability = {
  get reason() {
    return Deno.uid() !== 0 || !runs(["setpriv", "--reuid", String(NOBODY)], "true")
      ? "becoming another user needs root and setpriv"
      : `other users cannot read ${CHECKOUT}: clone into a folder that they can enter, with a umask of 022`;
  },
  isThere: () => runs(asUser(), "test", "-r", LAUNCHER),
};

/** A test can mount a file system. */
export const MOUNTS: Ability = {
  reason: "mounting a tmpfs needs root",
  isThere() {
    const folder = Deno.makeTempDirSync({ prefix: "lux9-" });
    try {
      return runs([], "mount", "-t", "tmpfs", "-o", "size=64k", "lux9", folder) && runs([], "umount", folder);
    } finally {
      Deno.removeSync(folder);
    }
  },
};

function runs(before: readonly string[], ...words: readonly string[]): boolean {
  const [command, ...args] = [...before, ...words];
  try {
    return new Deno.Command(command, { args, stdin: "null", stdout: "null", stderr: "null" }).outputSync()
      .success;
  } catch {
    return false;
  }
}
