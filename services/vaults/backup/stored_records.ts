/** Remembers which states of a replica are restore points in a vault. A thin volume then knows which old versions are last copies. */
import type { BackupFile } from "../backup_file.ts";

const RECORDS_MAX = 256;
/** A vault that has lost or changed something is not relied on for this long. */
const INCIDENT_SEC = 7 * 86_400;

/** The list after an update that has stored the contents of all files, or undefined if it stays as it is. */
export function withLatestRecord(
  { storedRecords, memory: { recorded } }: Pick<BackupFile, "storedRecords" | "memory">,
): BackupFile["storedRecords"] {
  if (recorded === undefined) return undefined;
  const { incarnation, seq } = recorded;
  const before = storedRecords?.incarnation === incarnation ? storedRecords.records : [];
  if (before.at(-1) === seq) return undefined;
  const records = [...before.filter((record) => record < seq), seq];
  // A forgotten record only makes a version count as a last copy. Most versions last for many records, so the older half is thinned.
  const isKept = (_: number, i: number): boolean =>
    records.length <= RECORDS_MAX || i % 2 === 0 || i >= RECORDS_MAX / 2;
  return { incarnation, records: records.filter(isKept) };
}

/** The records of this incarnation of a replica that a vault has. */
export function storedRecordsOf(
  { storedRecords, memory, incident }: Pick<BackupFile, "storedRecords" | "memory" | "incident">,
  incarnation: string,
  nowSec: number,
): number[] {
  const isDoubtful = memory.head?.damaged !== undefined || nowSec - (incident?.time ?? 0) < INCIDENT_SEC;
  return storedRecords?.incarnation === incarnation && !isDoubtful ? storedRecords.records : [];
}
