import { joinPath } from "../../os/mod.ts";
import { processUser } from "./process_user.ts";

/** The own folder of the user that this process runs as. */
export function userFolder(): string | undefined {
  const home = Deno.env.get("HOME");
  // "If an implementation encounters a relative path […]": as for the folders of the XDG Base Directory Specification.
  return home?.startsWith("/") ? home : processUser().home;
}

/**
 * Where a user's programs keep their data: `$XDG_DATA_HOME`, else `~/.local/share`. Undefined where neither the
 * environment nor the machine's list of users has a folder for this one.
 */
export function dataFolder(): string | undefined {
  const chosen = Deno.env.get("XDG_DATA_HOME");
  if (chosen?.startsWith("/")) return chosen;
  const home = userFolder();
  return home && joinPath(home, ".local", "share");
}

/**
 * Expands `~` to the user's folder in a path or dial string. A shell does not expand `--home=~/x` or
 * `unix!~/x`, and no shell reads configuration or unit files.
 */
export function withUserFolder(text: string): string {
  const [, net, rest] = /^(unix!)?~(|\/.*)$/s.exec(text) ?? [];
  const folder = rest === undefined ? undefined : userFolder();
  return folder === undefined ? text : `${net ?? ""}${folder}${rest}`;
}
