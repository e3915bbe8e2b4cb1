/** A public key: Ed25519, 32 bytes as 64 lower-case hex characters. */
export type Key = string;
/** SHA-256 of an operation's content, as 64 lower-case hex characters. */
export type OperationId = string;

/**
 * An admin changes the membership. A member shares volumes, writes to them and admits invited nodes. A reader only reads. A
 * relay forwards bytes for others and gets no volumes.
 */
export type Role = "admin" | "member" | "reader" | "relay";

/** How well a node has shown its software: by its own word, or with a quote of its pinned TPM. */
export type AttestationLevel = "self-reported" | "tpm";

/** A TPM's attestation key, and its PCRs at the time of pinning, as hexadecimal text. */
export interface TpmPin {
  readonly key: string;
  readonly pcrs: readonly string[];
}

/** One entry of a version vector: an author's records count up to this number. */
export interface Count {
  /** An incarnation of a volume's replica, as `state/tree` names it. */
  readonly author: string;
  readonly number: number;
}

/** The content of an operation. */
export type Body =
  | Found
  | Invite
  | Admit
  | ChangeRole
  | Remove
  | Leave
  | Rename
  | PinTpm
  | VolumeKeys
  | Share
  | Unshare
  | HoldCopy
  | Taken
  | BeginEra
  | Merge
  | Unknown;

/** The first operation of a mesh. Its id is the mesh's. */
export interface Found {
  readonly kind: "found";
  /** The mesh's name. */
  readonly name: string;
  /** The name of the founder, who signs it. */
  readonly founder: string;
  /** The public half of the recovery key, which outranks every member. */
  readonly recovery: Key;
}

export interface Invite {
  readonly kind: "invite";
  /** The public half of the key that a joining node signs its request with. */
  readonly key: Key;
  readonly role: Role;
  /** Makes a relay a vault. Earlier releases refuse a role that they do not know, but ignore this field. */
  readonly isVault?: true;
  /** Seconds since 1970. */
  readonly expires: number;
  /** How many nodes may join by it. */
  readonly uses: number;
  /** The joining node gets this name, even if another member has it. */
  readonly replaces?: string;
}

/** Admits a node. Signed by the member that the node connected to. */
export interface Admit {
  readonly kind: "admit";
  readonly invitation: OperationId;
  readonly key: Key;
  /** The name that it asks for. */
  readonly name: string;
  /** Signature of `joinStatement` by the invitation's key, 64 bytes. */
  readonly proof: Uint8Array;
  /** The TPM that the node named in its request. */
  readonly tpm?: TpmPin;
}

export interface ChangeRole {
  readonly kind: "role";
  readonly member: Key;
  /** The operation that gave the member its former role. `Operations.write` fills it in. */
  readonly instead?: OperationId;
  readonly role: Role;
  /** As in `Invite`. */
  readonly isVault?: true;
}

export interface Remove {
  readonly kind: "remove";
  readonly member: Key;
  /**
   * The member's last operation that counts. It can undo what a stolen machine did, even if the remover had seen that.
   * Without it, all operations count that the remover had seen.
   */
  readonly last?: OperationId;
  /** The version vector of the member's records that stay valid. Of an author that it leaves out, none do. */
  readonly counts: readonly Count[];
}

/** A member removes itself. */
export interface Leave {
  readonly kind: "leave";
  readonly counts: readonly Count[];
}

/** An admin gives a member a name, even if another member has it. */
export interface Rename {
  readonly kind: "rename";
  readonly member: Key;
  readonly name: string;
}

/** An admin pins a member's TPM, or removes the pin. */
export interface PinTpm {
  readonly kind: "tpm";
  readonly member: Key;
  readonly tpm?: TpmPin;
}

/** Claims keys that sign records in volumes for the operation's author. They lose their rights when it does. */
export interface VolumeKeys {
  readonly kind: "volume-keys";
  readonly keys: readonly {
    readonly key: Key;
    /** Signature of `volumeKeyStatement` by the key itself. A claim without it loses against one with it. */
    readonly proof?: Uint8Array;
  }[];
}

/** Shares a volume, or changes who may have it. */
export interface Share {
  readonly kind: "share";
  /** The volume's id. */
  readonly volume: string;
  /** The volume's first `share`, if this one replaces its terms. That operation's id identifies the shared volume. */
  readonly changes?: OperationId;
  readonly name: string;
  /** The members that may have it; absent for all. */
  readonly with?: readonly Key[];
  /** Only the sharer changes it. */
  readonly isReadOnly: boolean;
  /** Holders exchange it only with the sharer, and with members that attest at this level. */
  readonly require?: AttestationLevel;
}

export interface Unshare {
  readonly kind: "unshare";
  /** The first `share` of the volume. */
  readonly share: OperationId;
}

/** The author has a replica of a volume, or no longer has one. */
export interface HoldCopy {
  readonly kind: "copy";
  /** The first `share` of the volume. */
  readonly share: OperationId;
  readonly isHeld: boolean;
}

/** Records of a member that the author had accepted before it heard that the member may no longer write. They count too. */
export interface Taken {
  readonly kind: "taken";
  readonly member: Key;
  readonly counts: readonly Count[];
}

/** `/agreed` goes on from this state with this voter, because too many voters are lost. */
export interface BeginEra {
  readonly kind: "era";
  /** One above the last. */
  readonly number: number;
  readonly height: number;
  /** The hash of the state. */
  readonly state: string;
  readonly voter: Key;
}

/** Has no effect. It only joins heads, if there are more than one operation can name. */
export interface Merge {
  readonly kind: "merge";
}

/** An operation of a later version. It is stored and passed on. */
export interface Unknown {
  readonly kind: "unknown";
  /** Its kind in that version. */
  readonly name: string;
}

/** A change of the mesh, signed by a member or by the recovery key. */
export interface Operation {
  readonly id: OperationId;
  /** As it is sent and stored, signature included. */
  readonly bytes: Uint8Array;
  readonly author: Key;
  /** Its sequence number among the author's operations, from 1. */
  readonly number: number;
  /** Seconds since 1970 by the author's clock. */
  readonly time: number;
  /** The operation that gave the author its role: `found`, `admit` or `role`. Absent in the first operation. */
  readonly authority?: OperationId;
  /** The heads that the author had seen: this operation's causal parents. */
  readonly seen: readonly OperationId[];
  readonly body: Body;
}

/** The state of a mesh, as it follows from its operations. */
export interface Membership {
  /** The id of the first operation. */
  readonly id: OperationId;
  readonly name: string;
  readonly founder: Key;
  readonly recovery: Key;
  /** Every node that was ever admitted, the most senior first. Names are unique. */
  readonly members: ReadonlyMap<Key, Member>;
  readonly invitations: ReadonlyMap<OperationId, Invitation>;
  /** The member that owns each volume key. */
  readonly volumeKeys: ReadonlyMap<Key, Key>;
  /** By the id of the operation that first shared each. Names are unique. */
  readonly volumes: ReadonlyMap<OperationId, SharedVolume>;
  /** The version vector of the records that count, for authors who may no longer write. */
  readonly counts: ReadonlyMap<string, number>;
  /** The highest era that counts; undefined where none was begun. */
  readonly era: BeginEra & { readonly id: OperationId } | undefined;
  /** The number of the next era. It is also above those that count no more, as their fences may have been used. */
  readonly nextEra: number;
  /** Operations that do not count, and why. */
  readonly refused: ReadonlyMap<OperationId, string>;
}

export interface Member {
  readonly key: Key;
  /** If two members got the same name concurrently, the later one is renamed. So lasting references must use the key. */
  readonly name: string;
  readonly role: Role;
  /** It is a relay that also stores encrypted volumes. */
  readonly isVault?: true;
  /** Seconds since 1970, by the clock of the member that admitted it. */
  readonly since: number;
  /** The invitation it came with; absent for the founder. */
  readonly invitation?: OperationId;
  /** Two homes sign with its key: one was copied, or restored from a backup. */
  readonly isForked: boolean;
  /** `by` is absent if it was pinned at joining. */
  readonly tpm?: TpmPin & { readonly by?: Key };
  /** Set once it no longer belongs to the mesh. */
  readonly removed?: Removed;
}

export interface Removed {
  /** The remover; the member itself if it has left. */
  readonly by: Key;
  /** Seconds since 1970, by the clock of `by`. */
  readonly time: number;
  /** The version vector of its records that count. */
  readonly counts: ReadonlyMap<string, number>;
}

export interface Invitation {
  readonly id: OperationId;
  readonly key: Key;
  readonly by: Key;
  readonly role: Role;
  readonly expires: number;
  readonly uses: number;
  readonly replaces?: string;
  /** The nodes that joined by it. Concurrent joins at different members all succeed, so there can be more than `uses`. */
  readonly joined: readonly Key[];
  /** Its author is no admin any more, so nobody can join by it. */
  readonly isVoid: boolean;
}

export interface SharedVolume {
  /** The operation that first shared it. The volume's own id does not identify it, as anybody may share a volume of any id. */
  readonly id: OperationId;
  /** The volume's own id. */
  readonly volume: string;
  readonly name: string;
  /** The member that shared it, or the one that has replaced that member. */
  readonly sharer: Key;
  /** The members that may have it; absent for all. */
  readonly with?: ReadonlySet<Key>;
  readonly isReadOnly: boolean;
  readonly require?: AttestationLevel;
  /** The members that have a replica. */
  readonly holders: ReadonlySet<Key>;
}
