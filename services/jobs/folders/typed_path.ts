import { resolve } from "node:path";
import { realFolder } from "../../../servers/host/mounts/mount_table.ts";

/** The absolute path as the user's shell shows it. The working directory itself has no symlinks left in its path. */
export function typedPath(what: string): string {
  const typed = resolve(Deno.env.get("PWD") ?? "", what);
  return realFolder(typed) === realFolder(what) ? typed : resolve(what);
}
