/**
 * The files that a lock has handed over, as its note lists them. Every member can read the note, so a path is hashed with its volume's key.
 */
import { createHmac } from "node:crypto";
import { inoAt } from "../../state/store/ino_at.ts";
import { splitCompanion } from "../../state/store/sqlite_files.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { FILE_ID_LENGTH, FILES_MAX, type HandedFile, type Note } from "./note.ts";

/** `cleared`: a command has removed a file that an earlier one had written. */
type HandedState = "written" | "removed" | "cleared";

const STATES = new Map<string | undefined, HandedState>([
  ["+", "written"],
  ["-", "removed"],
  ["=", "cleared"],
]);

/** The entries for paths that a command has changed. The first paths come last, so that they stay longest in the note. */
export function handedFiles(store: VolumeStore, paths: readonly string[]): HandedFile[] {
  const idOf = fileIds(store);
  const databases = new Set(paths.slice(0, FILES_MAX).map((path) => splitCompanion(path).database));
  return [...databases].reverse().map((path) =>
    (inoAt(store.index, path) === undefined ? "-" : "+") + idOf(path)
  );
}

/** Returns a function that tells how the lock's commands have left a path of this volume, if they have changed it. */
export function handedStates(
  store: VolumeStore,
  files: Note["files"] = [],
): (path: string) => HandedState | undefined {
  const idOf = fileIds(store);
  const signs = new Map(files.map((file) => [file.slice(1), file[0]]));
  return (path) => STATES.get(signs.get(idOf(splitCompanion(path).database)));
}

function fileIds({ index }: VolumeStore): (path: string) => string {
  const key = index.meta("key") as Uint8Array;
  return (path) =>
    createHmac("sha256", key).update(`handed file ${path}`).digest("base64url").slice(0, FILE_ID_LENGTH);
}
