/** The forms of "only the owner", from the widest to the narrowest. No policy widens them. */
import type { RequestContext, User } from "../../9p/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { CtlFile } from "../../servers/ctl/mod.ts";

/** The owner, or a trusted client with the owner's name. A token's scopes are left to the guard, so they can name the file. */
export function isOwnerByName(user: User, ownerName: string): boolean {
  return user.standing === "owner" || user.name === ownerName;
}

/** The owner, also by a token without scopes, as on the page. For files that show or command the whole node. */
export function isUnscopedOwner({ standing, scopes }: User): boolean {
  return standing === "owner" && scopes === undefined;
}

/** The owner, by no token, agent or sandbox. For files that reach the machine's folders, network or devices. */
export function isDirectOwner(user: User): boolean {
  return isUnscopedOwner(user) && !user.isDelegated;
}

/** `action` ends the sentence "Only the node's owner may". */
export function requireUnscopedOwner(
  { user }: RequestContext,
  action = "use this file, and not by a token with scopes",
): void {
  if (!isUnscopedOwner(user)) throw refusal(action);
}

export function requireDirectOwner({ user }: RequestContext, action: string): void {
  if (!isDirectOwner(user)) throw refusal(action);
}

/** A file that only the unscoped owner may read, since it may quote any file's name. */
export function unscopedOwnerFile(text: () => string | Promise<string>): CtlFile {
  return {
    mode: 0o400,
    text(call) {
      requireUnscopedOwner(call);
      return text();
    },
  };
}

function refusal(action: string): NineError {
  return new NineError("EACCES", `Only the node's owner may ${action}`);
}
