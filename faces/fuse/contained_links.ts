/**
 * The kernel follows a symlink on this machine. So one in another machine's folder could lead a program to read or overwrite
 * the user's own files.
 */
import { type FileServer, NineError } from "../../9p/mod.ts";

/** Throws unless the link stays in the mount, whose top lies `topDepth` names below the server's root. */
export function checkContained(
  server: FileServer<object>,
  link: object,
  target: string,
  topDepth: number,
): void {
  let depth = 0;
  for (let dir = server.parent(link); server.parent(dir) !== dir; dir = server.parent(dir)) depth++;
  if (staysBelow(target, depth - topDepth)) return;
  throw new NineError(
    "EPERM",
    `The link to ${target} may lead out of the mount. To follow such links on this machine, mount with --no-contain-links`,
  );
}

/** Whether a link that lies `depth` folders below the top leads to a place below it. */
function staysBelow(target: string, depth: number): boolean {
  const names = target.split("/").filter((name) => name !== "" && name !== ".");
  const climbs = names.lastIndexOf("..") + 1;
  // The name before a later `..` may be a link to the top.
  return !target.startsWith("/") && climbs <= depth && names.slice(0, climbs).every((name) => name === "..");
}
