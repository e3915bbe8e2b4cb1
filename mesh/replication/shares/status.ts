import type { Gap } from "../../../lib/stages/mod.ts";
import type { Amount, Holding } from "../anti_entropy/mod.ts";
import type { AttestationLevel } from "../../membership/mod.ts";
import type { Transfer } from "./transfers.ts";

/** Another member's replica of a shared volume, compared with this node's. */
export interface CopyStatus {
  readonly node: string;
  /**
   * `equal`: both have the same records, neither has unsent writes or a folder with a gap, and a connected node other than this one has all contents.
   * `unchecked`: the node is there, and has not taken a stream in the time that a status waits.
   */
  readonly state: "equal" | "differs" | "exchanging" | "failed" | "unchecked" | "away";
  /** It is `exchanging`, but no whole message has passed for more than 45 s. On a slow link, `transfers` still shows traffic. */
  readonly isSilent?: boolean;
  /** When both last had the same records. */
  readonly equalAt?: string;
  /** This replica's number of records minus that one's, as far as it is known. */
  readonly behind?: number;
  readonly hasSameRecords?: boolean;
  /** It is not connected, and an earlier status found it with the present records and all their contents. */
  readonly wasComplete?: boolean;
  /** The changed files in the records that it lacks. */
  readonly lacks?: Amount;
  /** These three are as in `here`, and are reported by that node. */
  readonly contents?: Holding["contents"];
  readonly unsent?: Amount;
  readonly missing?: Amount;
  /** Set while its folders are busy: the time by its clock, and the time up to which they have copied all changes. */
  readonly folderProgress?: { readonly nowMs: number; readonly copiedMs: number };
  /** That node has paused the volume, so its state is `away`. */
  readonly isPaused?: boolean;
  /** That node evicts contents, and cannot send those. */
  readonly isBounded?: boolean;
  /** It is bounded, and its synced folders have all files that it has evicted. */
  readonly hasAllInFolders?: boolean;
  /** It is whole, but has large files only in thin folders, and may lack their older versions. */
  readonly isThin?: boolean;
  /** It is thin, and a folder there is away or lacks files that are not on their way. */
  readonly lacksFiles?: boolean;
  /** That node refuses local changes. */
  readonly isReceiveOnly?: boolean;
  readonly reason?: string;
}

export interface VolumeStatus {
  readonly name: string;
  /** The volume's id, the same for all replicas. */
  readonly volume: string;
  readonly sharer: string;
  /** The members that may have it; absent for all. */
  readonly with?: readonly string[];
  readonly isReadOnly: boolean;
  /** The level of attestation that holders require of each other. */
  readonly require?: AttestationLevel;
  /** This node's access; absent for none. */
  readonly access?: "read" | "write";
  /** The members that have a replica. */
  readonly holders: readonly string[];
  /** This node's replica, if it has one. */
  readonly here?: {
    readonly name: string;
    readonly at: readonly string[];
    /** `alone`: it is not shared with this node any more. */
    readonly state: "whole" | "arriving" | "alone";
    /** Files that are shown under a conflict name. */
    readonly conflicts?: number;
    /** Why it is not whole yet, or a warning about it. */
    readonly reason?: string;
    /** An attempt at its first copy has stalled, and nothing has arrived for more than 45 s. */
    readonly isStalled?: boolean;
    /** The bytes of the first copy that have arrived, and their total. */
    readonly bytes?: number;
    readonly bytesAll?: number;
    /** Some peer is connected and all connected peers are `equal`: this node could be destroyed without losing a current file. */
    readonly isEqual?: boolean;
    readonly contents?: Holding["contents"];
    /** Local writes that are in no record yet. */
    readonly unsent?: Amount;
    /** Current files whose contents are incomplete here. */
    readonly missing?: Amount;
    /** Those of this node and its connected peers that have the contents of all current files. */
    readonly complete?: readonly string[];
    /** The synced folders, here and on connected nodes, that are not known to be in sync. */
    readonly gaps?: readonly Gap[];
    /** There are files in local folders, which no other node gets. */
    readonly hasLocalFiles?: boolean;
    /** Nothing is sent or received until the volume is resumed. */
    readonly isPaused?: boolean;
    /** Where the contents of a bounded replica leave to. */
    readonly evictsTo?: "vault" | "copy";
    /** It is bounded, and its synced folders have all files that it has evicted. */
    readonly hasAllInFolders?: boolean;
    /** It is whole, but has large files only in thin folders, and may lack their older versions. */
    readonly isThin?: boolean;
    /** Local changes are refused. */
    readonly isReceiveOnly?: boolean;
    /** The traffic with each member since this node started, first copies included. */
    readonly transfers?: readonly Transfer[];
    readonly copies: readonly CopyStatus[];
  };
}
