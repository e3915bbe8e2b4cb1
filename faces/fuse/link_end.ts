/** Finds out where the kernel would get by a relative link, in the mount and beyond it. */
import { posix } from "node:path";
import { ignoreErrno, isWithin } from "../../os/mod.ts";

/** path_resolution(7) */
const LINKS_MAX = 40;
/** Their files lead elsewhere for each process, or act when they are opened. */
const SPECIAL = ["/proc", "/dev", "/sys"];

export interface MountedLink {
  /** The link's path on this machine. */
  readonly path: string;
  readonly text: string;
  readonly mountPoint: string;
  /** Describes what a path below the mount point has. It gets no path that leads through a link. */
  look(path: string): Promise<MountedFile | undefined>;
}

export interface MountedFile {
  readonly isDirectory: boolean;
  /** Of a link. */
  readonly text?: string;
  /** Whether it lies in the place of the first link, so that the nodes that write there have it anyway. */
  readonly isInPlace: boolean;
}

/**
 * Whether a program that follows the link could read or make a private file. It cannot if the link
 *
 * 1. comes back into its place,
 * 2. ends at /dev/null, or at a regular file of the machine that everybody may read, or
 * 3. ends at nothing, and no file can be made there but in a public folder, or in one that holds the mount.
 *
 * Any other folder may hold private files. So do hidden names, which programs such as shells and ssh obey.
 */
export async function leadsToPrivate({ path, text, mountPoint, look }: MountedLink): Promise<boolean> {
  const names = namesIn(text);
  let at = posix.dirname(path);
  for (let links = 0; names.length > 0;) {
    const name = names.shift()!;
    const next = posix.join(at, name);
    // Where the way ends early, another node could still make the missing folder, and some programs drop it with the "..".
    const goesOn = names.includes("..");
    if (isWithin(next, mountPoint)) {
      const found = await look(next);
      if (!found) return goesOn || names.length === 0 && !(await look(at))?.isInPlace;
      if (found.text !== undefined && names.length > 0) {
        if (!found.isInPlace || found.text.startsWith("/") || ++links > LINKS_MAX) return true;
        names.unshift(...namesIn(found.text));
        continue;
      }
      // A link at the end is judged when the kernel reads it.
      if (names.length === 0) return !found.isInPlace;
      if (!found.isDirectory) return goesOn;
    } else if (!isWithin(mountPoint, next)) {
      if (next === "/dev" && names.join("/") === "null") return false;
      if (name !== ".." && name.startsWith(".") || SPECIAL.includes(next)) return true;
      const found = await ignoreErrno(["ENOENT"], Deno.lstat(next));
      if (!found) return goesOn || names.length === 0 && !isWithin(mountPoint, at) && !await isPublic(at);
      if (!found.isDirectory) return goesOn || !found.isFile || !await isPublic(next);
    }
    at = next;
  }
  return true;
}

function namesIn(text: string): string[] {
  return text.split("/").filter((name) => name !== "" && name !== ".");
}

/** Whether every user may reach and read it. */
async function isPublic(path: string): Promise<boolean> {
  for (let at = path;; at = posix.dirname(at)) {
    if (!((await Deno.lstat(at)).mode! & (at === path ? 0o004 : 0o001))) return false;
    if (at === "/") return true;
  }
}
