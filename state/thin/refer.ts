import { CHUNK_MAX, decodeDescriptor } from "../chunks/mod.ts";
import { type Leaf, leavesOf } from "../external/mod.ts";
import { isKept, type ThinFile } from "../store/thin_rows.ts";
import type { SyncedFile } from "../volume/mod.ts";
import { roomAt } from "../disk/mod.ts";
import { releaseKept } from "./keep.ts";
import { STEP_CHUNKS, type Steps, type ThinParts } from "./parts.ts";
import { pinChanged } from "./pins.ts";
import { storeChunks } from "./take_back.ts";

/** A step that reads no chunks changes up to this many rows. */
const STEP_ROWS = 4096;
const STEP_ROWS_MIN = 16;
/** A changed row may put three pages into SQLite's log, and a step may use half of the free space for that. */
const ROW_BYTES = 2 * 3 * 4096;

/** The remaining budget of a step, and its result so far. */
interface Step {
  rowsLeft: number;
  readsLeft: number;
  releasedBytes: number;
}

/** Makes the files of a thin folder the source of their chunks, be those absent, in packs or in other files. */
export function* refer(parts: ThinParts, files: readonly SyncedFile[]): Steps {
  const waiting = files.filter(({ isStoredTwice }) => !isStoredTwice);
  while (waiting.length > 0) {
    const step = { rowsLeft: rowsThatFit(parts), readsLeft: STEP_CHUNKS, releasedBytes: 0 };
    parts.write(() => {
      pinChanged(parts);
      while (waiting.length > 0 && referSome(parts, waiting[0], step)) waiting.shift();
    });
    yield step.releasedBytes;
  }
  for (const file of files) {
    if (file.isStoredTwice && hasLists(parts, file)) yield* storeFile(parts, file);
    for (const kept of parts.rows.filesWith(file.content).filter(isKept)) yield* releaseKept(parts, kept);
  }
}

/** Forgets files that a program has overwritten or deleted. */
export function* forget(parts: ThinParts, numbers: readonly number[]): Steps {
  for (const waiting = [...numbers]; waiting.length > 0; yield) {
    parts.write(() => {
      for (let rowsLeft = rowsThatFit(parts); waiting.length > 0; waiting.pop()) {
        rowsLeft -= parts.rows.forget(waiting.at(-1)!, rowsLeft);
        if (rowsLeft === 0) return;
      }
    });
  }
}

function rowsThatFit({ external }: ThinParts): number {
  return Math.max(
    STEP_ROWS_MIN,
    Math.min(STEP_ROWS, Math.floor(roomAt(external.volume).available / ROW_BYTES)),
  );
}

/** Returns false if the file needs another step. */
function referSome(parts: ThinParts, synced: SyncedFile, step: Step): boolean {
  const { rows, contents, external } = parts;
  if (!hasLists(parts, synced)) return true;
  const file = {
    ...knownFile(parts, synced) ?? rows.addFile(synced),
    path: synced.path,
    stamp: synced.stamp,
  };
  const descriptor = decodeDescriptor(file.content);
  using source = external.open(file);
  const scratch = new Uint8Array(CHUNK_MAX);
  let isDurable: boolean | undefined;
  for (const leaf of leavesOf(contents.reader, descriptor, file.covered)) {
    if (step.rowsLeft-- <= 0 || step.readsLeft <= 0) {
      rows.setFile({ ...file, covered: leaf.offset });
      return false;
    }
    // Every read checks the id, so the file need not be read unless a stored copy is given up for it.
    if (!rows.isStored(leaf.id)) rows.refer(file.number, leaf);
    else if (!synced.mayFreeCopy || rows.isPinned(leaf.id)) rows.addSpare(file.number, leaf);
    else {
      step.readsLeft--;
      isDurable ??= source?.sync() ?? false;
      if (!isDurable || !source!.read(leaf.id, leaf.offset, scratch.subarray(0, leaf.length))) {
        rows.addSpare(file.number, leaf);
        continue;
      }
      rows.refer(file.number, leaf);
      step.releasedBytes += leaf.length;
    }
  }
  rows.setFile({ ...file, covered: descriptor.size });
  return true;
}

/** The row of this version: at its path, or at a path that it has left. A rename thus changes no row of a chunk. */
function knownFile({ rows, external }: ThinParts, { root, path, content }: SyncedFile): ThinFile | undefined {
  return rows.filesAt(root, path).findLast((file) => file.content.toHex() === content.toHex()) ??
    rows.filesWith(content).find((file) => {
      if (file.root !== root || isKept(file)) return false;
      using opened = external.open(file);
      return opened === undefined;
    });
}

/** False if history has dropped the version, which the folder is about to replace. */
function hasLists({ contents }: ThinParts, { content }: SyncedFile): boolean {
  return contents.reader.lacking(decodeDescriptor(content), 0, 0, true).next().done === true;
}

/** The folder has fetched the file past the volume, which takes its copy from there. */
function* storeFile(parts: ThinParts, file: SyncedFile): Steps {
  const read = ({ id, offset, length }: Leaf) => {
    using source = parts.external.open(file);
    const bytes = new Uint8Array(Math.min(length, CHUNK_MAX));
    return source?.read(id, offset, bytes) ? bytes : undefined;
  };
  const { contents: { reader }, rows, write } = parts;
  const descriptor = decodeDescriptor(file.content);
  const lacking = leavesOf(reader, descriptor).filter(({ id }) => !rows.isStored(id)).toArray();
  if (lacking.length === 0) return;
  yield* storeChunks(parts, lacking, read);
  write(() => {
    for (const id of reader.ids(descriptor)) rows.pin(id);
    // A program has changed the file already, so a peer has to send the rest.
    for (const piece of reader.lacking(descriptor)) rows.chunks.absent.add(piece, false);
  });
}
