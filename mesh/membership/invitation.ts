import { createHash } from "node:crypto";
import { z } from "zod";
import type { BodyOf } from "./bodies.ts";
import { checkName, KEY, NAME, OPERATION_ID, pack, SIGNATURE, TPM_PIN, unpack } from "./fields.ts";
import { NineError } from "../../os/mod.ts";
import type { InvitationLine } from "./invitation_line.ts";
import { isSignedBy, joinStatement, type Signer, signerOf } from "./key.ts";
import type { Invitation, Key, Membership, TpmPin } from "./types.ts";
import { RULE_SET } from "./rules/membership.ts";

/** The request of a joining node. */
const REQUEST = z.object({
  mesh: OPERATION_ID,
  invitation: KEY,
  name: NAME,
  proof: SIGNATURE,
  tpm: TPM_PIN.optional(),
  /** The highest rule set that it knows. */
  rules: z.int().default(1),
});
const REQUEST_BYTES_MAX = 1024;
const AGAIN = "ask for a new one: lux9 invite makes it";

/** An invitation with the key of a new secret of 16 random bytes, for `Operations.write`. */
export function invite(secret: Uint8Array, terms: Omit<BodyOf<"invite">, "kind" | "key">): BodyOf<"invite"> {
  return { kind: "invite", key: invitationSigner(secret).key, ...terms };
}

/** The request to join as `key`, with the name `name` if that is free. Throws EINVAL for an invalid name. */
export function joinRequest(
  { mesh, secret }: InvitationLine,
  key: Key,
  name: string,
  tpm?: TpmPin,
): Uint8Array {
  checkName(name, "node");
  const signer = invitationSigner(secret);
  const proof = signer.sign(joinStatement(mesh, key, name));
  return pack(z.encode(REQUEST, { mesh, invitation: signer.key, name, proof, tpm, rules: RULE_SET }));
}

/**
 * The operation that admits a node, for `Operations.write`. `key` was proven by its connection; `now` is in seconds since
 * 1970. Throws EPROTO for a malformed request, and EACCES, with advice, if the invitation is unknown, void, used or expired,
 * or the proof is wrong.
 */
export function admit(request: Uint8Array, key: Key, membership: Membership, now: number): BodyOf<"admit"> {
  if (request.length > REQUEST_BYTES_MAX) {
    throw new NineError(
      "EPROTO",
      `A request to join has ${request.length} bytes; the limit is ${REQUEST_BYTES_MAX}`,
    );
  }
  const { mesh, invitation: invitationKey, name, proof, tpm, rules } = unpack(
    REQUEST,
    request,
    "A request to join",
  );
  const invitation = [...membership.invitations.values()].find((one) => one.key === invitationKey);
  const refusal = mesh !== membership.id
    ? "The invitation is for another mesh"
    : invitation === undefined
    ? `Nobody here knows this invitation: try again when this node has met the one that made it, or ${AGAIN}`
    : !isSignedBy(invitationKey, joinStatement(mesh, key, name), proof)
    ? "The request is not signed by the invitation's key"
    : rules < membership.ruleSet
    ? "This mesh uses rules that this version of lux9 does not know, such as guests or renamed nodes: upgrade it, and join again"
    : whyClosed(invitation, membership, now)?.concat(
      `: ${AGAIN}${
        invitation.joined.length >= invitation.uses ? ", and --uses COUNT lets one admit several nodes" : ""
      }`,
    );
  if (refusal !== undefined || invitation === undefined) throw new NineError("EACCES", refusal ?? "");
  return { kind: "admit", invitation: invitation.id, key, name, proof, ...tpm && { tpm } };
}

/** The highest rule set that the sender of a join request knows. */
export function ruleSetOfRequest(request: Uint8Array): number {
  return unpack(REQUEST, request, "A request to join").rules;
}

/** Why no further node can join by an invitation; undefined while it is open. */
export function whyClosed(
  invitation: Invitation,
  { members, volumes }: Membership,
  now: number,
): string | undefined {
  const { isVoid, isCancelled, expires, joined, uses, replaces, predecessor } = invitation;
  if (isVoid) return "Whoever made this invitation is no admin any more";
  if (isCancelled) return "This invitation was cancelled";
  if (expires < now) return "This invitation has expired";
  if (joined.length >= uses) {
    return `This invitation was for ${uses} ${uses === 1 ? "node" : "nodes"}, and has been used`;
  }
  if (invitation.only && !volumes.get(invitation.only.share)?.guestInvitations?.has(invitation.id)) {
    return "The volume of this invitation was restricted or unshared after it was made";
  }
  if (replaces === undefined) return undefined;
  const holder = members.values().find(({ name }) => name === replaces) ??
    members.values().find(({ formerNames }) => formerNames?.includes(replaces));
  if (holder && (!holder.removed || holder.key !== (predecessor ?? holder.key))) {
    return `This invitation replaces ${replaces}, and another node has taken that place`;
  }
}

/** The key pair that an invitation's secret stands for. The mesh knows only its public `key`. */
export function invitationSigner(secret: Uint8Array): Signer {
  return signerOf(new Uint8Array(createHash("sha256").update("lux9 invitation key").update(secret).digest()));
}
