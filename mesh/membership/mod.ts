/**
 * A mesh's membership: signed operations in a causal graph, and the state that follows from them. The state depends only on
 * their set, not on the order of arrival (docs/design/membership.md#why-seniority-decides). Pure: clock, randomness, disk and network are
 * arguments.
 *
 * @module
 */
export type { Body } from "./bodies.ts";
export type { Received } from "./operation_sync.ts";
export { checkName } from "./fields.ts";
export { admit, invitationSigner, invite, joinRequest, ruleSetOfRequest, whyClosed } from "./invitation.ts";
export { type InvitationLine, invitationLine, parseInvitation } from "./invitation_line.ts";
export { isSignedBy, newSecretKey, type Signer, signerOf, volumeKeyStatement } from "./key.ts";
export { Operations } from "./operations.ts";
export { recoverySigner, recoveryText } from "./recovery_key.ts";
export { accessTo } from "./rules/shared_volumes.ts";
export type {
  AttestationLevel,
  Count,
  Invitation,
  Key,
  Member,
  Membership,
  Operation,
  OperationId,
  Role,
  SharedVolume,
  TpmPin,
} from "./types.ts";
export { bindNames, type NameBindings, renamedTo, rightHolders } from "./name_bindings.ts";
export { lineOf } from "./rules/members.ts";
export { RULE_SET } from "./rules/membership.ts";
export { admitting, renaming, shareName, unsharing } from "./stable_names.ts";
export { refuseReader } from "./refuse_reader.ts";
