import type { Gap } from "../../lib/stages/mod.ts";
import type { LostFolder } from "../folders/texts/lost_folder_text.ts";
import type { FolderEntry } from "../folders/settings.ts";
import type { RetentionDays } from "./head/mod.ts";

/** A line of `lux9 vault ls`. */
export interface VaultRow {
  readonly volume: string;
  /** A folder, a node's name, or a bucket. */
  readonly vault: string;
  /** `current`: at the last contact the vault had all that the volume and its folders have now. */
  readonly state: "current" | "behind" | "working" | "away" | "paused" | "failed";
  readonly reason?: string;
  /** Whether the volume has changes that the vault lacks. */
  readonly hasChanges: boolean;
  /** The last update has ended well, so pending changes are no sign of an earlier failure. */
  readonly isKeepingUp?: boolean;
  /** The stages that keep changes from the vault; absent if there are none. */
  readonly gaps?: readonly Gap[];
  /** The date of the vault's state; absent before its first upload is complete. */
  readonly time?: string;
  /** All that the vault had at this time has been read back since. Absent until that has happened once. */
  readonly readTime?: string;
  /** How far the node is with reading it back, while it does. */
  readonly readPercent?: number;
  /** The end of the paper key's recipient, which tells keys apart. */
  readonly paperKey?: string;
  /** How long it keeps restore points. */
  readonly retention?: RetentionDays;
  /** New contents are compressed. */
  readonly compresses?: boolean;
  /** For a vault of an earlier format: what it does not record, and the step that changes that. */
  readonly upgrade?: string;
  /** Sent and received by the update that runs. */
  readonly bytes?: number;
  /** To a bucket since the node's start, for all of its volumes. */
  readonly requests?: number;
  /** The contents of this node's bounded copy leave to this vault, or are not all back yet, so it may have their only copy. */
  readonly takesEvicted?: boolean;
  /** The vault that is, or may be, the same store under another address. This one then counts as no backup. */
  readonly sameAs?: string;
  /** The bounded copies for which the vault keeps contents. `time` is when each last let it free any. */
  readonly claims?: readonly {
    readonly id: string;
    readonly node: string;
    readonly time: string;
    readonly isThis: boolean;
  }[];
  readonly incident?: { readonly time: string; readonly text: string };
  /** This node is a guest and the vault is somebody else's, so its purges and its retention do not apply there. */
  readonly isGuest?: boolean;
  /** It stores a backup folder, and takes no changes from other machines. */
  readonly isOneWay?: boolean;
  /** For a bucket that locks each new object for some days. */
  readonly objectLock?: { readonly days: number; readonly isRenewed: boolean; readonly text: string };
  /** A disk is mounted there, but does not have the backup. */
  readonly isGone?: boolean;
  /** A sentence if one disk has both the vault and the files. */
  readonly sameDisk?: string;
  /** For a vault that is away: a reason to look after it, which fails no command. */
  readonly warning?: string;
  readonly risks?: readonly VaultRisk[];
  /** The folders whose changes it no longer gets, and that the user has not retired. */
  readonly lostFolders?: readonly (LostFolder & Pick<FolderEntry, "backup">)[];
  /** How many of its objects are known to be damaged or missing, and are neither repaired nor given up. */
  readonly damagedObjects?: number;
}

/** A reason not to rely on a vault, even if it has all changes. */
export interface VaultRisk {
  readonly kind: "guest-key" | "object-lock" | "refused-read";
  readonly text: string;
  readonly command: string;
}

/** Says when all of a vault was last read. Undefined until it has a state. */
export function readText({ time, readTime, readPercent }: VaultRow): string | undefined {
  if (time === undefined) return undefined;
  const last = readTime ? `Last read in full on ${readTime.slice(0, 10)}` : "Not read in full yet";
  return readPercent === undefined ? last : `${last} (reading, ${readPercent} % done)`;
}

/** A vault is not current while changes wait in an earlier stage. A copy that cannot be asked is like one that is away. */
export function withGaps<Row extends VaultRow>(row: Row, gaps: readonly Gap[]): Row {
  if (gaps.length === 0) return row;
  const isBehind = row.state === "current" &&
    gaps.some(({ stage, state }) => stage !== "copy" || state !== "unknown");
  return { ...row, gaps, ...isBehind && { state: "behind" } };
}
