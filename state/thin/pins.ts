/**
 * Equal chunks are stored once, so a photo in a thin folder shares its chunks with a copy elsewhere in the volume.
 * Overwriting the photo must not destroy that copy. So the chunks of all other files are pinned: they stay in packs.
 */
import { Errno, errnoOf } from "../../os/mod.ts";
import { decodeDescriptor } from "../chunks/mod.ts";
import { pinPrefix } from "../external/mod.ts";
import {
  HEAD_BYTES,
  isDirectory,
  journalModeOf,
  type NodeRow,
  transaction,
  unpackNode,
} from "../store/mod.ts";
import { hasDatabaseSize } from "../store/sqlite_files.ts";
import { isInGit, STORED_BYTES_MAX } from "../store/thin_rows.ts";
import type { Steps, ThinParts } from "./parts.ts";
import { externalChunksIn, storeChunks } from "./take_back.ts";

/** A key of `meta`: the pins cover all changes up to this record. */
const PINNED_UP_TO = "thinPinnedUpTo";
/** A key of `meta`, set while some pinned chunk may still be external. */
const IS_EXPOSED = "thinIsExposed";

interface PinnedFile {
  readonly content: Uint8Array;
  /** A thin folder fetches it, so exchanges need not. */
  readonly isFetchedByFolder: boolean;
}

/** Pins the files that have changed, and takes back those of their chunks that are external. */
export function* protect(parts: ThinParts): Steps {
  const { index, write } = parts;
  if (isPinDue(parts)) write(() => pinChanged(parts));
  if (index.meta(IS_EXPOSED) === undefined) return;
  const from = Number(index.meta(IS_EXPOSED));
  // After a failure, as with a full or unplugged disk, `renewPins` has this tried again.
  write(() => index.removeMeta(IS_EXPOSED));
  try {
    for (const { content } of [...pinnedFiles(parts, from)]) {
      yield* storeChunks(parts, externalChunksIn(parts, content));
    }
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
  }
}

function isPinDue({ db, index }: ThinParts): boolean {
  return db.prepare("SELECT 1 FROM node WHERE since > ?").get(Number(index.meta(PINNED_UP_TO) ?? -1)) !==
    undefined;
}

/** Brings the pins up to date, in the open transaction. Call it before any chunk leaves its pack. */
export function pinChanged(parts: ThinParts): void {
  const { index, rows, contents: { reader } } = parts;
  const from = Number(index.meta(PINNED_UP_TO) ?? -1);
  const isWhole = index.meta("contents") !== "on-demand";
  for (const { content, isFetchedByFolder } of pinnedFiles(parts, from)) {
    const descriptor = decodeDescriptor(content);
    for (const id of reader.ids(descriptor)) rows.pin(id);
    if (index.meta(IS_EXPOSED) === undefined && externalChunksIn(parts, content).length > 0) {
      index.setMeta(IS_EXPOSED, from);
    }
    if (!isWhole || isFetchedByFolder) continue;
    for (const piece of reader.lacking(descriptor)) rows.chunks.absent.add(piece, false);
  }
  index.setMeta(PINNED_UP_TO, index.seq);
}

/** Drops the pins that no file needs any more, and has the next `protect` look at all files. */
export function renewPins(parts: ThinParts): void {
  const { db, index, contents: { reader } } = parts;
  const needed = new Set<number>();
  for (const { content } of pinnedFiles(parts, -1)) {
    for (const id of reader.ids(decodeDescriptor(content))) needed.add(pinPrefix(id));
  }
  const prefixes = db.prepare("SELECT prefix FROM thin_pin").iterate().map(({ prefix }) => prefix as number);
  const unneeded = prefixes.filter((prefix) => !needed.has(prefix)).toArray();
  const unpin = db.prepare("DELETE FROM thin_pin WHERE prefix = ?");
  transaction(db, () => {
    for (const prefix of unneeded) unpin.run(prefix);
    index.removeMeta(PINNED_UP_TO);
  });
}

/** The files whose chunks must be in packs, among those that changed after record `from`. */
function* pinnedFiles(parts: ThinParts, from: number): Generator<PinnedFile> {
  const { db, index, rows } = parts;
  const roots = rows.roots().flatMap(({ ino }) => index.pathOf(ino) ?? []);
  for (const node of changedFiles(parts, from)) {
    const { ino, content, size } = node;
    if (content === null) continue;
    const path = size > STORED_BYTES_MAX ? index.pathOf(ino) : "";
    // The file was removed, and is only held open.
    if (path === undefined) continue;
    const isInFolder = roots.some((root) => path.startsWith(`${root}/`));
    if (!isInFolder || isInGit(path) || isDatabase(parts, node)) {
      yield { content, isFetchedByFolder: isInFolder };
    }
  }
  // Small files keep all their history, and merges need it.
  for (const { ino, data } of db.prepare("SELECT ino, data FROM node_past WHERE until > ?").iterate(from)) {
    const { content, size } = unpackNode(ino as number, data as Uint8Array);
    if (content !== null && size <= STORED_BYTES_MAX) yield { content, isFetchedByFolder: false };
  }
}

/** The files that were changed or moved after record `from`, with everything in the directories that were moved. */
function* changedFiles({ db, index }: ThinParts, from: number): Generator<NodeRow> {
  for (const { ino, data } of db.prepare("SELECT ino, data FROM node WHERE since > ?").iterate(from)) {
    yield unpackNode(ino as number, data as Uint8Array);
  }
  if (from < 0) return;
  const renamed = db.prepare("SELECT ino FROM edge_past WHERE until > ?").all(from);
  // The loop adds to the set that it iterates.
  const moved = new Set(renamed.map(({ ino }) => ino as number));
  for (const ino of moved) {
    const node = index.node(ino);
    if (node === undefined) continue;
    yield node;
    for (const child of isDirectory(node) ? index.inside(ino) : []) moved.add(child);
  }
}

/** A database's first chunk is always stored, so this never reads from a folder. */
function isDatabase({ contents, rows }: ThinParts, node: NodeRow): boolean {
  if (!hasDatabaseSize(node.size)) return false;
  const descriptor = decodeDescriptor(node.content!);
  const isHeadStored = contents.reader.ids(descriptor).take(descriptor.depth + 1).every((id) =>
    rows.isStored(id)
  );
  const head = isHeadStored ? contents.head(node, HEAD_BYTES) : undefined;
  return head !== undefined && journalModeOf(head) !== undefined;
}
