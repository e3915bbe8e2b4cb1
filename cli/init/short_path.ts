import { userFolder } from "../../node/users/mod.ts";

/** A path with `~` for the user's folder. */
export function shortPath(path: string): string {
  const user = userFolder();
  return user !== undefined && path.startsWith(`${user}/`) ? `~${path.slice(user.length)}` : path;
}
