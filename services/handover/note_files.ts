/** Notes are ordinary files of `/agreed`. */
import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import type { Ledger, Unnamed } from "../../mesh/consensus/ledger/mod.ts";
import { NOTE, type Note } from "./note.ts";

const FOLDER = ".locks";
const REPORT_SUFFIX = ".late";
/** Notes take at most a tenth of the entries of `/agreed`, and a sixteenth of its bytes. */
const NOTES_MAX = 1000;
const BYTES_MAX = 4 * 1024 * 1024;
/** Room is made for so many further notes, since finding the oldest reads all entries. */
const SPARE_NOTES = 50;

/** The path of a lock's note below `/agreed`. */
export function notePath(lease: string): string {
  const name = lease.slice("lock/".length);
  return `${FOLDER}/${/^\w[\w@-]*$/.test(name) ? name : `=${hash("sha256", name, "hex").slice(0, 32)}`}`;
}

/** The path of the report about a lock's late changes. No note has a dot in its name. */
export function reportPath(lease: string): string {
  return notePath(lease) + REPORT_SUFFIX;
}

/** Undefined for a note that is missing or malformed, as if its holder had crashed. */
export function readNote(ledger: Ledger, lease: string): Note | undefined {
  return parse(ledger.get("files", notePath(lease))?.data);
}

/** The changes that store a note. It is refused if its writer has lost the lock. */
export function noteChanges(ledger: Ledger, lease: string, note: Note, time: number): Unnamed[] {
  const path = notePath(lease);
  const data = Buffer.from(`${JSON.stringify(note)}\n`).toString("base64");
  const write: Unnamed = {
    kind: "write",
    path,
    data,
    mode: 0o644,
    time,
    ifHeld: { name: lease, fence: note.fence },
  };
  if (!ledger.get("files", FOLDER)) return [{ kind: "mkdir", path: FOLDER, mode: 0o755, time }, write];
  return [...removals(ledger, path), write];
}

/** Removes the oldest notes if there are too many. Those without changes go first: their loss costs only one longer wait. */
function removals(ledger: Ledger, kept: string): Unnamed[] {
  if (ledger.count("children", FOLDER) < NOTES_MAX && ledger.count("counters", "bytes") < BYTES_MAX) {
    return [];
  }
  const files = ledger.all("files").filter(([path, { data }]) =>
    path.startsWith(`${FOLDER}/`) && path !== kept && !path.endsWith(REPORT_SUFFIX) && data !== undefined
  );
  const sizeOf = (data = "") => Buffer.byteLength(data, "base64");
  let bytes = files.reduce((sum, [, { data }]) => sum + sizeOf(data), 0);
  if (files.length < NOTES_MAX && bytes < BYTES_MAX) return [];
  const notes = files.map(([path, file]) => {
    const note = parse(file.data);
    return {
      path,
      ...file,
      rank: Number(note !== undefined && note.changes.length + note.unsent.length > 0),
    };
  }).sort((a, b) => a.rank - b.rank || a.version - b.version);
  const removed: Unnamed[] = [];
  for (const { path, stamp, data } of notes.slice(0, 2 * SPARE_NOTES)) {
    if (notes.length - removed.length <= NOTES_MAX - SPARE_NOTES && bytes < BYTES_MAX) break;
    removed.push({ kind: "remove", path, base: stamp });
    bytes -= sizeOf(data);
  }
  return removed;
}

function parse(data: string | undefined): Note | undefined {
  try {
    return data === undefined ? undefined : NOTE.parse(JSON.parse(Buffer.from(data, "base64").toString()));
  } catch {
    // Any member can write any text there.
    return undefined;
  }
}
