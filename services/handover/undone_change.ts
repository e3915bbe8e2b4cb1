/**
 * Finds the traces of a holder that has lost its lock. Its changes can arrive after those of later holders, and the volume's merge
 * rules know nothing of locks:
 *
 *     A loses the lock, and writes "2" to counter.
 *     B gets the lock, and writes "5".
 *     Both may show: counter = "2", counter.conflict-… = "5"
 */
import { lostName } from "../../state/store/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { namesTo } from "../advice/names_to.ts";
import { handedStates } from "./handed_files.ts";
import { type Host, replicasOf, storeOf } from "./host.ts";
import { reportedFiles } from "./late_report.ts";
import type { Note } from "./note.ts";
import { reportPath } from "./note_files.ts";

const CAUSE = "since a holder that lost the lock may have";

/** Describes a file of the lock that a user must decide about, and how. Undefined if there is none. */
export async function undoneChange(
  host: Host,
  lease: string,
  { caughtUp, files }: Note,
): Promise<string | undefined> {
  const ledger = host.agreed.provisional;
  // Without `caughtUp`, every holder so far has released the lock.
  const mayHaveTraces = caughtUp !== undefined && !!files?.length;
  if (!mayHaveTraces && !ledger.get("files", reportPath(lease))) return undefined;
  for (const replica of replicasOf(host)) {
    const store = await storeOf(host, replica);
    if (store === undefined) continue;
    // A node of release 0.7.0 makes no report.
    const trace = mayHaveTraces && undoneIn(store, replica.volume, files);
    if (trace) return trace;
    const late = reportedFiles(ledger, lease, replica.share, store);
    if (late) {
      return `a decision about ${late.files} in the volume ${replica.volume}, since a holder on ${late.nodes} lost the lock ` +
        "and may have undone later work. " +
        `Check and repair the files, and then run lux9 rm /agreed/${reportPath(lease)}`;
    }
  }
}

function undoneIn(store: VolumeStore, volume: string, files: Note["files"]): string | undefined {
  const { index } = store;
  const stateOf = handedStates(store, files);
  for (const { parent, name } of index.conflictFiles({ mustBeCurrent: true })) {
    const dir = namesTo(index, parent).map((one) => `/${one}`).join("");
    const path = `${dir}/${lostName(name)}`;
    if (stateOf(path) === undefined) continue;
    return `a decision about the conflict of ${path} in the volume ${volume}, ${CAUSE} put an older version back. ` +
      `Compare it with ${name}, and choose with lux9 conflicts resolve`;
  }
  const revived = index.revivedFiles().find((path) => ["removed", "cleared"].includes(stateOf(path) ?? ""));
  return revived &&
    `a decision about ${revived} in the volume ${volume}, ${CAUSE} brought it back after its removal. ` +
      "Remove it again, or rename it to keep it";
}
