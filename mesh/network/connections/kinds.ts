import type { Kind, NetOptions } from "./types.ts";

/**
 * The kinds of streams that the mesh uses itself:
 * - `9p`, `member`, `join`: a member's tree, the membership, and a request to join.
 * - `sync ID`: an exchange of the shared volume with that id.
 * - `resume ID KIND`, `resume ID`: the first and the later connections of a resumable stream (mesh/network/resumable).
 * - `records`: compares presence records (comparisons.ts).
 * - `call`, `check`, `punch`: requests on a link (requests.ts).
 * - `try`: tests whether a member is reachable at an address.
 * - `back ID`: dials back for a member that cannot dial (call_back.ts).
 * - `join KEY`: a stranger asks a relay for its inviter.
 * - `joins STRANGER`: the relay passes that on. The inviter need not trust the stranger's key here, as the join request
 *   signs it with the invitation.
 */
const OWN_KINDS =
  /^(?:9p|member|join|records|call|check|punch|try|back [0-9a-f]{32}|joins? [0-9a-f]{64}|sync [!-~]{1,100})$/;

/** Whether this is one of the mesh's own kinds, or a declared word with an argument of its form. */
export function isKnownKind(kind: Kind, declared: NetOptions["streams"]): boolean {
  if (OWN_KINDS.test(kind)) return true;
  const resumed = /^resume [0-9a-f]{32}(?: (.+))?$/.exec(kind);
  if (resumed) return resumed[1] === undefined || isKnownKind(resumed[1], declared);
  const [, word = "", argument = ""] = /^(\S+)(?: (.+))?$/.exec(kind) ?? [];
  return declared?.get(word)?.test(argument) ?? false;
}
