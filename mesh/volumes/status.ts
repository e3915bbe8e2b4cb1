import type { Amount, Holding } from "../copies/mod.ts";

/** How this node's copy of a shared volume is to another member's. */
export interface CopyStatus {
  readonly node: string;
  /** `equal`: both have the same records, neither has unsent writes, and a connected node other than this one has all contents. */
  readonly state: "equal" | "differs" | "exchanging" | "failed" | "away";
  /** When both had the same last. */
  readonly equalAt?: string;
  /** How many records it lacks, as far as is known; negative where this copy lacks some. */
  readonly behind?: number;
  readonly hasSameRecords?: boolean;
  /** The changed files in the records that it lacks. */
  readonly lacks?: Amount;
  /** These three are as in `here`, by that node's word. */
  readonly contents?: Holding["contents"];
  readonly unsent?: Amount;
  readonly missing?: Amount;
  /** It runs a version that tells none of the three, and that may mix the writes of two nodes in a file that stays open. */
  readonly isOutdated?: boolean;
  readonly reason?: string;
}

export interface VolumeStatus {
  readonly name: string;
  /** The volume's id: the same for all copies. */
  readonly volume: string;
  readonly sharer: string;
  /** Who may have it; all members where it is absent. */
  readonly with?: readonly string[];
  readonly isReadOnly: boolean;
  /** What this node may do with it; absent for nothing. */
  readonly access?: "read" | "write";
  /** Members that have a copy. */
  readonly holders: readonly string[];
  /** The copy here; absent where there is none. */
  readonly here?: {
    readonly name: string;
    readonly at: readonly string[];
    /** `alone`: it is not shared with this node any more. */
    readonly state: "whole" | "arriving" | "alone";
    /** Files that are shown under a conflict name. */
    readonly conflicts?: number;
    /** What keeps it from being whole, or what is to be known of it. */
    readonly reason?: string;
    /** Of contents that came, and that there are. */
    readonly bytes?: number;
    readonly bytesAll?: number;
    /** Another copy is connected, and all that are connected are `equal`: this node could be destroyed without the loss of a current file. */
    readonly isEqual?: boolean;
    readonly contents?: Holding["contents"];
    /** Writes here that no other node can have yet. */
    readonly unsent?: Amount;
    /** Current files whose contents are not wholly here. */
    readonly missing?: Amount;
    /** The nodes, of this one and the connected ones, that have the contents of all current files. */
    readonly complete?: readonly string[];
    /** There are files in local folders, which no other node gets. */
    readonly hasLocalFiles?: boolean;
    readonly copies: readonly CopyStatus[];
  };
}
