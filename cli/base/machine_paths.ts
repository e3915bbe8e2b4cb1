import { userFolder } from "../../node/users/user_folder.ts";
import { joinPath, resolvePath, statIfThere } from "../../os/mod.ts";

/**
 * Where a user's programs keep their data: `$XDG_DATA_HOME`, else `~/.local/share`. Undefined where neither the
 * environment nor the system knows a home.
 */
export function dataFolder(): string | undefined {
  const home = userFolder();
  return absolute("XDG_DATA_HOME") ?? (home === undefined ? undefined : joinPath(home, ".local", "share"));
}

/** Where temporary files go: `$TMPDIR` where that is a folder, else `/tmp`. Absolute, since people are shown paths in it. */
export function temporaryFolder(): string {
  const wanted = Deno.env.get("TMPDIR");
  return wanted && statIfThere(wanted)?.isDirectory ? resolvePath(wanted) : "/tmp";
}

/** "If an implementation encounters a relative path in any of these variables it should consider the path invalid and ignore it." (XDG Base Directory Specification) */
export function absolute(name: string): string | undefined {
  const path = Deno.env.get(name);
  return path?.startsWith("/") ? path : undefined;
}
