import type { Advice } from "../../faces/client/advice/mod.ts";
import { type Gap, needsAttention, type StandingProblem } from "../../lib/stages/mod.ts";

/** The worst comes first. `working` ends by itself. */
const LEVELS = ["attention", "working", "unknown", "ok"] as const;
export type Level = typeof LEVELS[number];

/** `/overview.json` */
export interface Overview {
  readonly level: Level;
  readonly verdict: string;
  readonly lines: readonly Line[];
  /** The inventory behind the verdict. */
  readonly items: readonly Item[];
  /** The node's home, if a command needs `--home` to find it. */
  readonly home?: string;
}

/** The overview, and its problems as `/advice.json` has them. */
export interface Judgement extends Overview {
  readonly advice: Advice;
}

/** Something that holds users' data. */
export interface Item {
  readonly kind: "volume" | "folder" | "lost-folder" | "served-folder" | "server-files" | "server-state";
  readonly name: string;
  /** `none`: no vault of this node stores it. `unconfirmed`: one may, but is not known to have its present state. */
  readonly backup: "confirmed" | "unconfirmed" | "none";
  /** Set if the backup is confirmed. */
  readonly evidence?: Evidence;
  /** The parts that the evidence does not cover. */
  readonly except?:
    readonly ("local-folders" | "ignored-files" | "left-out-files" | "unsent-changes" | "skipped-files")[];
  /** For a served folder or a server's files: the synced folder that has them. */
  readonly through?: string;
}

export interface Evidence {
  readonly vault: string;
  /** When the vault got the state that the item still has. */
  readonly time: string;
  /** The vault has the files as part of this backup folder, which lies around their own. */
  readonly backupFolder?: string;
}

/** A `backup` line names files that are in no vault of this node. */
export interface Line {
  readonly kind:
    | "folder"
    | "volume"
    | "node"
    | "vault"
    | "backup"
    | "link"
    | "conflicts"
    | "advice"
    | "check";
  readonly name: string;
  readonly level: Level;
  readonly text: string;
  /** Set if the line is one of the standing problems of its folder or vault, which may then have several lines. */
  readonly problem?: StandingProblem["kind"];
  /** The next step. */
  readonly command?: string;
  /** When it was last confirmed to have all changes. */
  readonly succeeded?: string;
  /** Of a folder whose changes only scans find: when the last one began. */
  readonly scannedAt?: string;
  /** Of a folder or vault: it lacks changes. */
  readonly isBehind?: boolean;
  /** Of a folder or vault that is `working`: only new changes keep it busy, and not a start or a retry. */
  readonly isKeepingUp?: boolean;
  /** Set on a `backup` line that is not about a whole volume or a served folder. */
  readonly data?:
    | "server-state"
    | "server-files"
    | "ignored-files"
    | "lost-folder"
    | "left-out-files"
    | "unsent-changes";
  /** For a problem: the id of its finding. */
  readonly finding?: string;
  /** A problem that puts neither data nor the quorum at risk. Its level is `ok`, so it does not fail `status --check`. */
  readonly isWarning?: boolean;
  /** Of a vault: all vaults of its volume are on the disk of the files. */
  readonly isOnSameDisk?: boolean;
  /** It reports refused saves, whose texts `dismiss NAME` in `/overview.ctl` deletes. */
  readonly hasKeptTexts?: boolean;
  /** Set on the `backup` line of a volume that this removed folder has left behind. */
  readonly leftBy?: string;
  /** Another line reports the cause of this one. */
  readonly isConsequence?: boolean;
  readonly isAway?: boolean;
  /** The last contact with a node that is away, if it is known. */
  readonly awaySince?: string;
  /** A node has all of this node's changes, although its own state may be unknown. */
  readonly isSent?: boolean;
  /** A node lacks changes or an answer, and waiting may bring them. */
  readonly isPending?: boolean;
  /** Of a node that is `working`: how far each volume has come. */
  readonly deliveries?: readonly Delivery[];
  readonly progress?: { readonly bytes: number; readonly bytesAll?: number };
  /** Of a folder of lux9.yaml: its path in the tree, its state, and the number of files whose deletion is held. */
  readonly folder?: {
    readonly path: string;
    readonly state: string;
    readonly held: number;
    readonly isOneWay: boolean;
    /** `held` counts the files of a continued backup that the folder would delete or replace. */
    readonly isContinuing?: boolean;
    /** The number of names that are not sent because the volume has deleted or moved them. */
    readonly oldFiles?: number;
    readonly isSendOnly?: boolean;
    readonly canRefill?: boolean;
    /** Names the conflict files that it cannot send. */
    readonly ownVersions?: string;
  };
}

/** Lets a wait end although programs keep writing, so that two replicas are never equal. */
export interface Delivery {
  readonly volume: string;
  /** The node's replica has all that this node's volume has now. */
  readonly hasArrived: boolean;
  /** Set while its folders are busy: the time by its clock, and the time up to which they have copied all changes. */
  readonly folders?: { readonly nowMs: number; readonly copiedMs: number };
}

export function isProblem({ level, isWarning }: Line): boolean {
  return level === "attention" || isWarning === true;
}

export function worst(levels: readonly Level[]): Level {
  return LEVELS.find((level) => levels.includes(level)) ?? "ok";
}

export function levelOf(gap: Gap): Level {
  return needsAttention(gap) ? "attention" : gap.state === "behind" ? "working" : "unknown";
}

/** For a stage that waits behind a gap. A folder of this node asks for attention in its own line. */
export function levelBehind(gap: Gap): Level {
  return gap.stage === "folder" && gap.node === undefined && needsAttention(gap) ? "unknown" : levelOf(gap);
}

export function stateText({ state, reason }: Gap): string {
  return reason ? `${state}: ${reason}` : state;
}

export function vaultLineName({ volume, vault }: { volume: string; vault: string }): string {
  return `${volume} in ${vault}`;
}
