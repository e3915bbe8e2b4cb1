import type { Principals, User } from "../../9p/mod.ts";
import type { Claim } from "../../servers/remote/mod.ts";
import type { WantedServer } from "../../node/config/mod.ts";

/** Whether the server is `host` or `mem`. They are Lux9's own code, and show files exactly as they do in the node's process. */
export function isPlainStore({ builtin }: WantedServer): boolean {
  return builtin === "host" || builtin === "mem";
}

/** The Tattach by which a server learns who asks. `host` and `mem` store owners as numbers, which need no table of names. */
export function claimOf({ name }: Pick<User, "name">, entry: WantedServer, principals: Principals): Claim {
  const nUname = principals.uid(name);
  return { uname: isPlainStore(entry) ? `uid:${nUname}` : name, nUname };
}
