import type { Body, BodyOf } from "./bodies.ts";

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
  /** Only of an image that measures its boot: the digests of the servers that it may start. */
  readonly servers?: readonly string[];
}

/** One entry of a version vector: an author's records count up to this number. */
export interface Count {
  /** An incarnation of a volume's replica, as `state/tree` names it. */
  readonly author: string;
  readonly number: number;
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
  /** The name that each member asked for or was given, in the order in which names are assigned. */
  readonly wishes: ReadonlyMap<Key, string>;
  /** For each member that was replaced, the one that joined in its place. */
  readonly successors: ReadonlyMap<Key, Key>;
  /** 2 once an admin has used a rule of the second set, such as a guest or a rename. Otherwise 1. */
  readonly ruleSet: number;
  readonly invitations: ReadonlyMap<OperationId, Invitation>;
  /** The member that owns each volume key. */
  readonly volumeKeys: ReadonlyMap<Key, Key>;
  /** By the id of the operation that first shared each. Names are unique. */
  readonly volumes: ReadonlyMap<OperationId, SharedVolume>;
  /** The owner of each share that was handed over, also if it is not shared at present. */
  readonly handedOwners: ReadonlyMap<OperationId, Key>;
  /** As `wishes`, for the names of shares, including ended ones that still occupy a name. */
  readonly shareWishes: ReadonlyMap<OperationId, string>;
  /** The version vector of the records that count, for authors who may no longer write. */
  readonly counts: ReadonlyMap<string, number>;
  /** The highest era that counts; undefined where none was begun. */
  readonly era: BodyOf<"era"> & { readonly id: OperationId } | undefined;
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
  /** It is a guest: a relay that also has one shared volume. */
  readonly only?: GuestTerms;
  /** The names that it had before `lux9 mesh rename`. */
  readonly formerNames?: readonly string[];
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

export type GuestTerms = NonNullable<BodyOf<"invite">["only"]>;

export interface Removed {
  /** Its key is senior to the remover's, and could still undo the removal. */
  readonly isReversible?: true;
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
  readonly predecessor?: Key;
  readonly isVault?: true;
  readonly only?: GuestTerms;
  readonly isCancelled?: true;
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
  /** Its owner: the member that shared it or was handed it, or the one that has replaced that member. */
  readonly sharer: Key;
  /** The members that may have it; absent for all. */
  readonly with?: ReadonlySet<Key>;
  /** The guests that may have it, and the invitations that still give it. */
  readonly guests?: ReadonlySet<Key>;
  readonly guestInvitations?: ReadonlySet<OperationId>;
  readonly isReadOnly: boolean;
  readonly require?: AttestationLevel;
  /** The members that have a replica. */
  readonly holders: ReadonlySet<Key>;
}
