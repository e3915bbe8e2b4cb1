import { NineError, type Tree } from "../../../9p/mod.ts";
import { invitationLine, invitationSigner, type Key } from "../../../mesh/membership/mod.ts";
import { order } from "../control/mod.ts";

/** The mesh's limit on the uses of one invitation. */
export const USES_MAX = 1024;
const SECRET_BYTES = 16;
/** More make the line longer, and the first ones are the best. */
const ADDRESSES_MAX = 5;

/** The fields of `/mesh/status.json` that tell a new node where to connect. */
export interface Inviter {
  readonly id: string;
  readonly key: Key;
  readonly state: string;
  readonly addresses: readonly string[];
  readonly listenTrouble?: string;
  readonly entrances: readonly string[];
}

interface Terms {
  /** Undefined keeps the role of the node that is replaced. */
  readonly role: string | undefined;
  /** Seconds since 1970. */
  readonly until: number;
  readonly uses: number;
  /** The node that is removed, and whose name the new one gets. */
  readonly replace?: string;
  /** The one shared volume that the new node gets, as a guest. */
  readonly only?: string;
}

/** Returns the line for `lux9 join`. The node never sees its secret. EBUSY while no node could connect to this one. */
export async function createInvitation(
  tree: Tree,
  { id, key, state, addresses, listenTrouble, entrances }: Inviter,
  { role, until, uses, replace, only }: Terms,
): Promise<string> {
  if (addresses.length === 0) {
    const why = state === "paused"
      ? " while it is paused: lux9 mesh resume"
      : `. ${listenTrouble ?? "It listens nowhere: see mesh.listen in lux9.yaml"}`;
    throw new NineError("EBUSY", `No node can connect to this one${why}`);
  }
  const secret = crypto.getRandomValues(new Uint8Array(SECRET_BYTES));
  const terms = [`expires=${until}`, `uses=${uses}`];
  if (role !== undefined) terms.push(`role=${role}`);
  if (replace !== undefined) terms.push(`replaces=${replace}`);
  if (only !== undefined) terms.push(`only=${only}`);
  await order(tree, ["mesh", "invite", invitationSigner(secret).key, ...terms], "/ctl");
  return invitationLine({
    mesh: id,
    inviter: key,
    secret,
    expires: until,
    addresses: [...addresses.slice(0, ADDRESSES_MAX), ...entrances],
  });
}
