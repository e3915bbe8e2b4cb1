import { crc32 } from "node:zlib";
import { FixedPacker, FixedUnpacker } from "../../operation/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type {
  Attributes,
  Author,
  DocId,
  EdgeRow,
  Key,
  Kind,
  NodeId,
  NodeRow,
  Slot,
  Version,
} from "../../tree/mod.ts";

/** The stored form of the merged tree's rows. */
const KINDS: readonly Kind[] = ["file", "directory", "symlink", "fifo", "character", "block", "socket"];
/** Tags a content that was merged from several versions. Any other content has the tag 1. */
const MERGED = 2;
const packer = new FixedPacker();

/** Throws EIO if the bytes do not match their checksum. */
function unsealed(packed: Uint8Array, what: string): FixedUnpacker {
  const from = new FixedUnpacker(packed);
  if (from.left < 4 || from.u32() !== crc32(packed.subarray(4))) {
    throw new NineError(
      "EIO",
      `The tree's row of ${what} does not match its checksum: run lux9 volume verify`,
    );
  }
  return from;
}

/** Returns a view that is valid until the next row is packed. */
export function packTreeNode(row: NodeRow): Uint8Array {
  const { records, home, attributes, content, isMerged, kept, xattrs, nlink, shows, touched } = row;
  packer.begin().u32(0).text(records).text(home ?? "").u32(nlink).u32(shows);
  packer.u8(attributes ? 1 : 0);
  if (attributes) attributesInto(attributes);
  packer.u8(!content ? 0 : isMerged ? MERGED : 1);
  if (content) versionInto(content);
  packer.u32(kept.length);
  for (const { size, descriptor } of kept) packer.integer(size).bytes(descriptor);
  packer.u32(xattrs.size);
  for (const [name, value] of xattrs) packer.text(name).bytes(value);
  packer.u8(touched ? 1 : 0);
  if (touched) {
    packer.integer(touched.stamp.at).text(touched.stamp.author).text(touched.doc).text(touched.key)
      .time(touched.time);
  }
  return packer.sealed();
}

/** A node's packed entry locations, without the rest of its row. */
export function treeRecords(id: NodeId, packed: Uint8Array): string {
  return unsealed(packed, `node ${id}`).text();
}

export function unpackTreeNode(id: NodeId, alias: NodeId | undefined, packed: Uint8Array): NodeRow {
  const from = unsealed(packed, `node ${id}`);
  const records = from.text();
  const home = (from.text() || undefined) as DocId | undefined;
  const nlink = from.u32();
  const shows = from.u32();
  const attributes = from.u8() ? attributesOf(from) : undefined;
  const hasContent = from.u8();
  const content = hasContent ? versionOf(from) : undefined;
  const isMerged = hasContent === MERGED;
  const kept = Array.from(
    { length: from.u32() },
    () => ({ size: from.integer(), descriptor: from.bytes()!.slice() }),
  );
  const xattrs = new Map<string, Uint8Array>();
  for (let left = from.u32(); left > 0; left--) xattrs.set(from.text(), from.bytes()!);
  const touched = from.u8()
    ? {
      stamp: stampOf(from),
      doc: from.text() as DocId,
      key: from.text() as Key,
      time: from.time(),
    }
    : undefined;
  return { id, records, home, attributes, content, isMerged, kept, xattrs, nlink, shows, alias, touched };
}

const FLAGS = ["directory", "removed", "displaced", "alive", "conflict"] as const;
/** Selects the packed edges that have only the flags `removed` and `alive`. The flags follow the checksum. */
export const REVIVED_FILE_SQL = "substr(data, 5, 1) = x'0a'";

/** Returns a view that is valid until the next row is packed. */
export function packTreeEdge(row: EdgeRow): Uint8Array {
  let flags = 0;
  FLAGS.forEach((flag, i) => flags |= row[flag] ? 1 << i : 0);
  packer.begin().u32(0).u8(flags).integer(row.counter).text(row.author);
  packer.u8(row.shown ? 1 : 0);
  if (row.shown) packer.text(row.shown.parent).text(row.shown.name);
  packer.u8(row.version ? 1 : 0);
  if (row.version) versionInto(row.version);
  if (row.saved) packer.integer(row.saved.size).bytes(row.saved.descriptor);
  return packer.sealed();
}

export interface TreeEdgeColumns {
  readonly node: string;
  readonly slot: string;
  readonly parent: string;
  readonly name: string;
  readonly data: Uint8Array;
}

export function unpackTreeEdge({ node, slot, parent, name, data }: TreeEdgeColumns): EdgeRow {
  const from = unsealed(data, `name ${JSON.stringify(name)} of node ${node}`);
  const flags = from.u8();
  const has = (flag: typeof FLAGS[number]) => (flags & 1 << FLAGS.indexOf(flag)) !== 0;
  return {
    node: node as NodeId,
    slot: slot as Slot,
    parent: parent as NodeId,
    name,
    directory: has("directory"),
    removed: has("removed"),
    displaced: has("displaced"),
    alive: has("alive"),
    conflict: has("conflict"),
    counter: from.integer(),
    author: from.text() as Author,
    shown: from.u8() ? { parent: from.text() as NodeId, name: from.text() } : undefined,
    version: from.u8() ? versionOf(from) : undefined,
    ...from.left > 0 ? { saved: { size: from.integer(), descriptor: from.bytes()!.slice() } } : {},
  };
}

function attributesInto({ kind, mode, uid, gid, atime, mtime, ctime, target, rdev }: Attributes): void {
  packer.u8(KINDS.indexOf(kind)).u32(mode).text(uid).text(gid).time(atime).time(mtime).time(ctime);
  packer.text(target).integer(rdev);
}

function attributesOf(from: FixedUnpacker): Attributes {
  return {
    kind: KINDS[from.u8()],
    mode: from.u32(),
    uid: from.text(),
    gid: from.text(),
    atime: from.time(),
    mtime: from.time(),
    ctime: from.time(),
    target: from.text(),
    rdev: from.integer(),
  };
}

function versionInto({ stamp, size, descriptor, mtime, text, bases = [] }: Version): void {
  packer.integer(stamp.at).text(stamp.author).integer(size).bytes(descriptor).u8(Number(text)).time(mtime);
  packer.u8(bases.length);
  for (const { stamps, size, descriptor } of bases) {
    packer.u8(stamps.length);
    for (const { at, author } of stamps) packer.integer(at).text(author);
    packer.integer(size).bytes(descriptor);
  }
}

function versionOf(from: FixedUnpacker): Version {
  const version = {
    stamp: stampOf(from),
    size: from.integer(),
    descriptor: from.bytes()!.slice(),
    text: from.u8() === 1,
    mtime: from.time(),
  };
  const bases = Array.from({ length: from.u8() }, () => ({
    stamps: Array.from({ length: from.u8() }, () => stampOf(from)),
    size: from.integer(),
    descriptor: from.bytes()!.slice(),
  }));
  return bases.length > 0 ? { ...version, bases } : version;
}

function stampOf(from: FixedUnpacker): Version["stamp"] {
  return { at: from.integer(), author: from.text() as Author };
}
