/** A public key: Ed25519, 32 bytes as 64 lower-case hex characters. */
export type Key = string;
/** SHA-256 of what an operation says, as 64 lower-case hex characters. */
export type OperationId = string;

/**
 * What a member may do. An admin changes who belongs to the mesh; a member shares volumes, changes them and lets invited nodes
 * in; a reader reads; a relay carries bytes for others and gets no volumes.
 */
export type Role = "admin" | "member" | "reader" | "relay";

/** Up to which record the work of one author of a volume counts. */
export interface Count {
  /** An incarnation of a volume's copy, as `state/tree` writes it. */
  readonly author: string;
  readonly number: number;
}

/** What an operation says. */
export type Body =
  | Found
  | Invite
  | Admit
  | ChangeRole
  | Remove
  | Leave
  | Rename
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
  /** Of the mesh. */
  readonly name: string;
  /** Of the founder, who signs it. */
  readonly founder: string;
  /** The public half of the key on paper, which outranks every member. */
  readonly recovery: Key;
}

export interface Invite {
  readonly kind: "invite";
  /** The public half of the key that whoever joins signs with. */
  readonly key: Key;
  readonly role: Role;
  /** Seconds since 1970. */
  readonly expires: number;
  /** How many may join by it. */
  readonly uses: number;
  /** Whoever joins gets this name, also where it is somebody else's. */
  readonly replaces?: string;
}

/** A node was let in: signed by the member that it had reached. */
export interface Admit {
  readonly kind: "admit";
  readonly invitation: OperationId;
  readonly key: Key;
  /** As it wishes. */
  readonly name: string;
  /** Signature of `joinStatement` by the invitation's key, 64 bytes. */
  readonly proof: Uint8Array;
}

export interface ChangeRole {
  readonly kind: "role";
  readonly member: Key;
  /** What gave the member its role until now. `Operations.write` fills it in. */
  readonly instead?: OperationId;
  readonly role: Role;
}

export interface Remove {
  readonly kind: "remove";
  readonly member: Key;
  /**
   * The last of the member's own operations that counts: so what a stolen machine did is undone, also where the remover had seen it. All that the remover had seen count
   * where this is absent.
   */
  readonly last?: OperationId;
  /** What the removed member wrote in volumes counts up to here; of authors who are not named, nothing does. */
  readonly counts: readonly Count[];
}

/** A member removes itself. */
export interface Leave {
  readonly kind: "leave";
  readonly counts: readonly Count[];
}

/** An admin gives a member a name, also where it is somebody else's. */
export interface Rename {
  readonly kind: "rename";
  readonly member: Key;
  readonly name: string;
}

/** Keys that volumes are written with and that count as the writer's: they leave with it. */
export interface VolumeKeys {
  readonly kind: "volume-keys";
  readonly keys: readonly {
    readonly key: Key;
    /** Signature of `volumeKeyStatement` by the key itself. Without it, somebody who has it may claim the key. */
    readonly proof?: Uint8Array;
  }[];
}

/** Who may have a volume. */
export interface Share {
  readonly kind: "share";
  /** The volume's id. */
  readonly volume: string;
  /** The first `share` of the volume, where this one takes the place of what it said. Its id is what others know the shared volume by. */
  readonly changes?: OperationId;
  readonly name: string;
  /** All members where it is absent. */
  readonly with?: readonly Key[];
  /** Only the sharer changes it. */
  readonly isReadOnly: boolean;
}

export interface Unshare {
  readonly kind: "unshare";
  /** The first `share` of the volume. */
  readonly share: OperationId;
}

/** The writer has a copy of a volume, or no longer has one. */
export interface HoldCopy {
  readonly kind: "copy";
  /** The first `share` of the volume. */
  readonly share: OperationId;
  readonly isHeld: boolean;
}

/** Of the work of a member that was removed, or may not change a volume any more, what the writer had taken before it heard of that: it counts as well. */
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

/** Says nothing, and names what its writer had seen. */
export interface Merge {
  readonly kind: "merge";
}

/** Of a later version. It is kept and passed on. */
export interface Unknown {
  readonly kind: "unknown";
  /** What the later version calls it. */
  readonly name: string;
}

/** Something that a member, or the key on paper, has signed. */
export interface Operation {
  readonly id: OperationId;
  /** As it travels and is kept, signature included. */
  readonly bytes: Uint8Array;
  readonly author: Key;
  /** The author's own count of its operations, from 1 on. */
  readonly number: number;
  /** Seconds since 1970 by the author's clock. */
  readonly time: number;
  /** The operation that lets the author do this: it founded the mesh, was let in, or got its role. Absent in the first one. */
  readonly authority?: OperationId;
  /** The newest operations that the author had seen: it had seen all before them, too. */
  readonly seen: readonly OperationId[];
  readonly body: Body;
}

/** What holds in a mesh. */
export interface Membership {
  /** The id of the first operation. */
  readonly id: OperationId;
  readonly name: string;
  readonly founder: Key;
  readonly recovery: Key;
  /** Everybody who was ever let in, the most senior first. Names are unique. */
  readonly members: ReadonlyMap<Key, Member>;
  readonly invitations: ReadonlyMap<OperationId, Invitation>;
  /** Whose each volume key is. */
  readonly volumeKeys: ReadonlyMap<Key, Key>;
  /** By the id of the operation that first shared each. Names are unique. */
  readonly volumes: ReadonlyMap<OperationId, SharedVolume>;
  /** Up to which record the work of those counts who may not change a volume any more, by author. */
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
  /** Where two had the same name when parts of the mesh met, the later one's has changed: what is kept for long names the key. */
  readonly name: string;
  readonly role: Role;
  /** Seconds since 1970, by the clock of who let it in. */
  readonly since: number;
  /** The invitation it came with; absent for the founder. */
  readonly invitation?: OperationId;
  /** Two homes write with its key: one was copied, or restored from a backup. */
  readonly isForked: boolean;
  /** Set once it no longer belongs to the mesh. */
  readonly removed?: Removed;
}

export interface Removed {
  /** Itself where it has left. */
  readonly by: Key;
  /** Seconds since 1970, by the clock of `by`. */
  readonly time: number;
  /** Up to which record what it wrote in volumes counts, by author. */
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
  /** Who joined by it. Two that join at once at different members are both in: then there are more than `uses`. */
  readonly joined: readonly Key[];
  /** Whoever made it is no admin any more: nobody can join by it. */
  readonly isVoid: boolean;
}

export interface SharedVolume {
  /** The operation that first shared it. Anybody may share a volume of any id, so this is what tells two apart. */
  readonly id: OperationId;
  /** The volume's own id. */
  readonly volume: string;
  readonly name: string;
  /** The member that shared it, or the one that has replaced that member. */
  readonly sharer: Key;
  /** All members where it is absent. */
  readonly with?: ReadonlySet<Key>;
  readonly isReadOnly: boolean;
  /** Members that have a copy. */
  readonly holders: ReadonlySet<Key>;
}
