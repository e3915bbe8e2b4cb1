import { hash } from "node:crypto";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { AT, c } from "../../os/libc/mod.ts";
import { NineError, removeQuietly, statIfThere } from "../../os/mod.ts";
import { CHUNK_MAX, decodeDescriptor } from "../chunks/mod.ts";
import { LiveIds } from "../collect/mod.ts";
import { roomAt } from "../disk/mod.ts";
import { cPath, isExternal, type Leaf } from "../external/mod.ts";
import { KEPT_DIRECTORY, OWN_ROOT, type ThinFile } from "../store/thin_rows.ts";
import type { KeptContents } from "../volume/mod.ts";
import { batchesOf, bytesIn, type Steps, type ThinParts } from "./parts.ts";
import { storeChunks } from "./take_back.ts";

/** Old versions from another disk leave this part of the volume's disk free, which may be a small card. */
const SPARED_PART = 1 / 2;

/**
 * Saves the contents of a file that Lux9 is about to replace or remove, in the first of these ways that works:
 *
 * 1. a hard link in the volume's directory, if most of the file is needed;
 * 2. a copy in the packs, if their disk has plenty of room;
 * 3. a hard link in a hidden directory of the folder, or without hard links a copy there.
 */
export function* keep(
  parts: ThinParts,
  root: number,
  path: string,
  successor: Uint8Array | undefined,
): Steps<KeptContents> {
  const { rows, contents, write, makeDurable } = parts;
  const staying = new LiveIds();
  for (const id of successor ? contents.reader.ids(decodeDescriptor(successor)) : []) staying.add(id);
  const kept = { bytes: 0, isLinked: false };
  const synced = new Map<number, boolean>();
  for (const file of rows.filesAt(root, path).reverse()) {
    // From now on, the removal of a duplicate does not rely on this file.
    write(() => rows.uncover(file.number));
    const needed: Leaf[] = [];
    for (const batch of batchesOf(rows.externalChunksOf(file.number).filter(({ id }) => !staying.has(id)))) {
      write(() => needed.push(...batch.filter((leaf) => !movesToDuplicate(parts, file, leaf, synced))));
      yield;
    }
    if (needed.length > 0 && (yield* save(parts, file, needed)) === "linked") kept.isLinked = true;
    kept.bytes += bytesIn(needed);
  }
  makeDurable();
  return kept;
}

/** Removes an old version if other files have all that is needed of it, as after a restore. */
export function* releaseKept(parts: ThinParts, kept: ThinFile): Steps {
  const { rows, write, makeDurable } = parts;
  const needed = rows.externalChunksOf(kept.number);
  const hasDuplicate = ({ id }: Leaf) =>
    rows.chunks.find(id)?.pack !== -kept.number || rows.spares(id).some(({ file }) => file !== kept.number);
  if (!needed.every((leaf) => hasDuplicate(leaf) && !rows.isPinned(leaf.id))) return;
  const synced = new Map<number, boolean>();
  for (const batch of batchesOf(needed)) {
    let areMoved = false;
    write(() => areMoved = batch.every((leaf) => movesToDuplicate(parts, kept, leaf, synced)));
    if (!areMoved) return;
    yield;
  }
  // Between the steps, a duplicate may have left and relied on this file.
  if (rows.file(kept.number)?.path !== kept.path || rows.chunksIn(kept.number, 1).length > 0) return;
  if (needed.length > 0) makeDurable();
  if (!removeKept(parts, kept)) return;
  write(() => rows.forget(kept.number, 1));
}

/**
 * Makes another file the chunk's place if one has it, and otherwise the file that leaves. The other file is synced first,
 * since a fresh copy may be only in memory. `synced` remembers for which files that has succeeded or failed.
 */
function movesToDuplicate(
  { rows, external }: ThinParts,
  leaving: ThinFile,
  leaf: Leaf,
  synced: Map<number, boolean>,
): boolean {
  const place = rows.chunks.find(leaf.id);
  if (place === undefined || !isExternal(place)) return true;
  const other = [{ file: -place.pack, offset: place.offset }, ...rows.spares(leaf.id)].find(
    ({ file, offset }) => {
      const row = rows.file(file);
      const stays = row && row.covered > 0 && !(row.root === leaving.root && row.path === leaving.path);
      return stays &&
        external.readFrom(file, leaf.id, offset, new Uint8Array(Math.min(leaf.length, CHUNK_MAX))) &&
        synced.getOrInsertComputed(file, () => {
          using duplicate = external.open(row);
          return duplicate?.sync() ?? false;
        });
    },
  );
  const { file, offset } = other ?? { file: leaving.number, offset: leaf.offset };
  if (file !== -place.pack) rows.refer(file, { ...leaf, offset });
  return other !== undefined;
}

function* save(parts: ThinParts, file: ThinFile, needed: readonly Leaf[]): Steps<"linked" | "copied"> {
  const { external } = parts;
  const bytes = bytesIn(needed);
  const folder = external.pathOf({ root: file.root, path: "" });
  // A program could change the old version through another name.
  const hasOneName = statIfThere(external.pathOf(file))?.nlink === 1;
  const isMostNeeded = bytes > decodeDescriptor(file.content).size / 2;
  if (hasOneName && isMostNeeded && link(parts, file, OWN_ROOT)) return "linked";
  const room = roomAt(external.volume);
  const isSameDisk = Deno.statSync(folder).dev === Deno.statSync(external.volume).dev;
  if (2 * bytes > room.free - (isSameDisk ? 0 : Math.min(room.bytes * SPARED_PART, roomAt(folder).free))) {
    if (link(parts, file, OWN_ROOT) || link(parts, file, file.root)) return "linked";
    if (bytes < roomAt(folder).free) return yield* copy(parts, file, needed);
    if (bytes > room.free) throw noRoom(bytes);
  }
  // A chunk that cannot be read is lost already, and must not hold up the change that may repair the file.
  yield* storeChunks(parts, needed);
  return "copied";
}

function link(parts: ThinParts, file: ThinFile, root: number): boolean {
  const { external } = parts;
  const kept = prepare(parts, file, root);
  const target = cPath(external.pathOf(kept));
  const isLinked = c.linkat(AT.FDCWD, cPath(external.pathOf(file)), AT.FDCWD, target, 0) === 0;
  if (isLinked) adopt(parts, kept);
  else removeKept(parts, kept);
  return isLinked;
}

/** For FAT and exFAT. The copy has only the needed chunks, back to back. */
function* copy(parts: ThinParts, file: ThinFile, needed: readonly Leaf[]): Steps<"copied"> {
  const { external, contents, rows } = parts;
  const kept = prepare(parts, file, file.root);
  using undone = new DisposableStack();
  undone.defer(() => removeKept(parts, kept));
  const copied: Leaf[] = [];
  let offset = 0;
  for (const batch of batchesOf(needed)) {
    for (const leaf of batch) {
      const bytes = contents.chunk(leaf.id);
      if (bytes === undefined) continue;
      Deno.writeFileSync(external.pathOf(kept), bytes, { append: true });
      copied.push({ ...leaf, offset });
      offset += bytes.length;
    }
    yield;
  }
  if (copied.length === 0) return "copied";
  using written = external.open(kept);
  if (!written?.sync()) throw new NineError("EIO", "The folder's disk failed to write the old version");
  syncName(parts, kept);
  parts.write(() => {
    const { number } = rows.addFile(kept);
    for (const leaf of copied) if (!rows.isStored(leaf.id)) rows.refer(number, leaf);
  });
  undone.move();
  return "copied";
}

/** Frees a name for the old version. A retry after a crash gets the same name, and so leaves no file behind. */
function prepare({ external, rows }: ThinParts, file: ThinFile, root: number): ThinFile {
  let path = `${file.content.toHex()} ${file.path}`;
  do path = `${KEPT_DIRECTORY}/${hash("sha256", path, "hex").slice(0, 32)}`; while (
    rows.filesAt(root, path).length > 0
  );
  // The step that uses the directory fails if this does.
  c.mkdirat(AT.FDCWD, cPath(external.pathOf({ root, path: KEPT_DIRECTORY })), 0o700);
  removeQuietly(external.pathOf({ root, path }));
  return { ...file, root, path };
}

function adopt(parts: ThinParts, kept: ThinFile): void {
  syncName(parts, kept);
  parts.write(() => parts.rows.setFile(kept));
}

function syncName({ external }: ThinParts, { root }: ThinFile): void {
  for (const path of [KEPT_DIRECTORY, "."]) {
    // Some FUSE file systems cannot sync a directory, which is no reason to stop syncing.
    using directory = external.open({ root, path });
    directory?.sync();
  }
}

/** Removes an old version, and with the last one its directory. Returns false if it is out of reach. */
export function removeKept({ external }: ThinParts, kept: Pick<ThinFile, "root" | "path">): boolean {
  const isRemoved = c.unlinkat(AT.FDCWD, cPath(external.pathOf(kept)), 0) === 0;
  c.unlinkat(AT.FDCWD, cPath(external.pathOf({ root: kept.root, path: KEPT_DIRECTORY })), AT.REMOVEDIR);
  return isRemoved || kept.root === OWN_ROOT;
}

function noRoom(bytes: number): NineError {
  return new NineError(
    "ENOSPC",
    `The change waits, because neither the folder's disk nor the volume's has ${
      bytesText(bytes)
    } for the old version. ` +
      "Free that much, or delete the file yourself to give up the old version",
  );
}
