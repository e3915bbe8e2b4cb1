import { exists, isPresent, joinPath } from "../../os/mod.ts";

/** The names in a home that no service declares: the node's core writes them, or only commands do. */
// deno-fmt-ignore
export const NAMES_WITHOUT_SERVICE: readonly string[] = [
  "lock", "lux9.log", "lux9.log.1", "ask", "images", "in-place", "mcp", "tree.d", "workspaces",
];

/** The unix socket of the node with that home; its folder is for the owner only. */
export function socketOf(home: string): string {
  return joinPath(home, "run", "9p");
}

/** The socket by which the owner of a home administers another node, once `mesh administer NODE` has made it. */
export function adminSocketOf(home: string, node: string): string {
  return joinPath(home, "run", `@${node}`);
}

/** Where a home has tokens, certificates and notes of unfinished uploads. */
export function httpFolder(home: string): string {
  return joinPath(home, "http");
}

/** Where a home has its installed translators. */
export function modulesFolder(home: string): string {
  return joinPath(home, "translators");
}

/** Where a home has the files of its audit log. */
export function auditFolder(home: string): string {
  return joinPath(home, "audit.d");
}

/** Where a home has the versions of Lux9 that updates have brought. */
export function versionsFolder(home: string): string {
  return joinPath(home, "versions");
}

/** Whether a node with that home belongs to a mesh. Throws if that is unknown. */
export function isInMesh(home: string): boolean {
  // Nothing can run in or change a home that cannot be entered, and commands have better messages for that.
  if (!exists(`${home}/.`)) return false;
  return isPresent(joinPath(home, "mesh", "operations"));
}

/** Where a home lists the folders that are shared in place. Most homes do not have it. */
export function placementsFolder(home: string): string {
  return joinPath(home, "in-place");
}
