import { Errno, errnoOf, reasonOf } from "../../../os/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { FORMAT, paperName, takenOverText } from "../head/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import { nameOf } from "../locations.ts";
import type { VaultRow } from "../vault_row.ts";
import type { VaultsHost } from "../vaults_host.ts";
import { readinessOf, upgradeAdvice } from "../format_upgrade.ts";
import { guestRisks } from "./guest_risks.ts";
import { percentRead } from "./scrub_rules.ts";

/** Why the last update did not succeed. */
export interface BackupFailure {
  readonly state: "away" | "paused" | "failed";
  readonly reason: string;
}

export function backupFailureOf(thrown: unknown): BackupFailure {
  const errno = errnoOf(thrown);
  const state = errno === Errno.EHOSTUNREACH ? "away" : errno === Errno.ENOTCONN ? "paused" : "failed";
  return { state, reason: reasonOf(thrown) };
}

interface BackupState {
  /** Undefined while the volume is closed. */
  readonly store: VolumeStore | undefined;
  readonly hasChanges: boolean;
  /** The last update could give the vault the contents of all current files. */
  readonly hasOfferedAll: boolean;
  /** `hasOfferedAll` is about the contents that the vault lacks now. */
  readonly isLackingJudged: boolean;
  /** The vault is as the last update left it. */
  readonly isSettled: boolean;
  readonly isKeepingUp: boolean;
  readonly takesEvicted: boolean;
  /** Transferred by the update that runs. */
  readonly bytes: number | undefined;
  readonly trouble: BackupFailure | undefined;
}

/** The row of a backup in `/vaults`. */
export function backupRow(host: VaultsHost, file: BackupFile, state: BackupState): VaultRow {
  const { volume, place, memory: { head, takenOverBy, scrub }, incident } = file;
  const { store, hasOfferedAll, isLackingJudged, isSettled, takesEvicted, bytes, trouble } = state;
  const isAway = "node" in place && host.mesh()?.peer(place.node)?.way === "away";
  const date = (sec: number) => new Date(sec * 1000).toISOString();
  const lacks = head?.lacking.length
    ? "The vault lacks contents of earlier versions, which this node does not have either"
    : undefined;
  const incomplete = incompleteness(file, hasOfferedAll, store?.thin.isOn);
  const failure = trouble?.state === "failed" ? trouble : incomplete;
  // A vault that lacks files must not pass for complete when it is unplugged, or while an update is ending.
  const hasChanges = state.hasChanges || incomplete !== undefined || !isLackingJudged;
  const risks = guestRisks(host, file);
  const lostFolders = file.sources?.filter(({ isLost }) => isLost)
    .map(({ folder, path, direction, thin, backup }) => ({ folder, path, direction, thin, backup })) ?? [];
  return {
    volume,
    vault: nameOf(host, place),
    hasChanges,
    // A retry does not end a failure before it has succeeded.
    ...bytes !== undefined
      ? { ...failure ?? { state: "working" }, bytes }
      : isAway
      ? { state: "away" }
      : trouble ?? failure ??
        { state: hasChanges || !isSettled ? "behind" : "current", reason: lacks },
    // This holds while the vault is away too.
    ...takenOverBy !== undefined && { state: "failed", reason: takenOverText(takenOverBy) },
    ...head?.checkpoint && { time: date(head.time) },
    ...scrub?.readMs !== undefined && { readTime: new Date(scrub.readMs).toISOString() },
    ...scrub?.pass && { readPercent: percentRead(scrub) },
    ..."bucket" in place && { requests: host.buckets.requestsOf(place) },
    ...head && { paperKey: paperName(head.paper) },
    ...head?.archive && { retention: head.retention },
    ...head?.compresses && { compresses: true },
    ...head?.checkpoint && (!head.archive || head.format < FORMAT) && store &&
      {
        upgrade: upgradeAdvice(head, readinessOf(host, volume, store), volume, nameOf(host, place)),
      },
    ...state.isKeepingUp && { isKeepingUp: true },
    ...takesEvicted && { takesEvicted: true },
    ...head?.claims &&
      {
        claims: head.claims.map(({ by, name, time }) => ({
          id: by.slice(0, 8),
          node: name,
          time: date(time),
          isThis: by === file.incarnation,
        })),
      },
    ...head?.source && { isOneWay: true },
    ...file.memory.isGuest && { isGuest: true },
    ...risks.length > 0 && { risks },
    ...lostFolders.length > 0 && { lostFolders },
    ...head?.damaged?.length && { damagedObjects: head.damaged.length },
    ...incident && { incident: { time: date(incident.time), text: incident.text } },
  };
}

/** The failure of a vault that lacks the contents of files. */
export function incompleteness(
  file: BackupFile,
  hasOfferedAll: boolean,
  isThin = false,
): { state: "failed"; reason: string } | undefined {
  const { volume, memory: { head, hasUnreadable } } = file;
  if (!head?.lacking.length || !hasUnreadable && hasOfferedAll) return;
  const reason = head.damaged
    ? "The vault has lost contents that have left this node: lux9 vault check names the files. Replace each with lux9 put, or remove it with lux9 rm"
    : isThin
    ? "The vault lacks files that a thin folder does not have as they were synced: see lux9 folder ls, and run lux9 vault sync again. " +
      "If that lasts, lux9 vault check names them. One that you have ignored, and then changed or deleted, needs lux9 rm"
    : hasUnreadable
    ? `The vault lacks contents that are damaged on this node, and has the rest: lux9 volume verify ${volume} names them`
    : "The vault lacks contents that this node cannot give it: connect the vault that has them, run lux9 vault sync on a node with all contents, or fetch them. " +
      "Only if no node and no vault has them, lux9 vault check names the files: replace each with lux9 put, or remove it with lux9 rm";
  return { state: "failed", reason };
}
