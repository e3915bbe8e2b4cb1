import { NONUNAME } from "../../9p/client_only.ts";
import type { Scope, User } from "../../9p/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { Users } from "./users.ts";

interface Delegation {
  /** Absent: the node's owner. */
  readonly user?: string;
  readonly scopes?: readonly Scope[];
  readonly isOfWebdav?: boolean;
}

const PREFIX = "lux9:as:";

/** The uname by which a client of the owner's socket acts as another user, or within scopes. */
export function delegatedUname({ user, scopes, isOfWebdav }: Delegation): string {
  return PREFIX + JSON.stringify({ user, scopes, isOfWebdav });
}

/** The user that such a uname stands for; undefined for any other uname. Only the owner may delegate. */
export function delegatedUser(uname: string, users: Users): User | undefined {
  if (!uname.startsWith(PREFIX)) return undefined;
  const { user, scopes, isOfWebdav }: Delegation = JSON.parse(uname.slice(PREFIX.length));
  const delegated = { scopes, isDelegated: true, ...isOfWebdav && { isOfWebdav } };
  if (user === undefined) return { ...users.owner, ...delegated };
  const named = users.identify("trust", user, NONUNAME);
  // To a trusting listener, root is the owner.
  if (named.standing === "owner") throw new NineError("EPERM", `The user ${user} cannot stand for the owner`);
  return { ...named, ...delegated };
}
