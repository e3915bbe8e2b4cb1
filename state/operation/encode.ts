import { NineError } from "../../os/mod.ts";
import { type Operation, RECORD_TYPES } from "./operation.ts";
import { FixedPacker, FixedUnpacker } from "./fixed_packer.ts";

/** An operation as a log record. For a write or a file it lacks the data, which the caller appends. */
export interface Encoded {
  readonly type: number;
  /** A view that is valid until the next `encode`. */
  readonly payload: Uint8Array<ArrayBuffer>;
}

const packer = new FixedPacker();
/** Encodes "the size does not change". */
const UNCHANGED = -1;

export function encode(operation: Operation): Encoded {
  const type = RECORD_TYPES[operation.kind];
  packer.begin().text(operation.by).time(operation.time);
  switch (operation.kind) {
    case "create":
    case "file":
      packer.integer(operation.ino).integer(operation.parent).integer(operation.eid).text(operation.name)
        .u32(operation.mode).text(operation.uid).text(operation.gid).u8(operation.flags)
        .integer(operation.rdev).text(operation.target);
      if (operation.kind === "file") packer.time(operation.atime).time(operation.mtime);
      break;
    case "chunks":
      packer.integer(operation.ino).integer(operation.offset).integer(operation.spool).integer(
        operation.position,
      ).bytes(operation.table);
      if (operation.source) {
        packer.integer(operation.source.root).text(operation.source.path).text(operation.source.stamp);
      }
      break;
    case "link":
      packer.integer(operation.ino).integer(operation.parent).integer(operation.eid).text(operation.name);
      break;
    case "unlink":
      packer.integer(operation.ino).integer(operation.parent).text(operation.name).u8(Number(operation.held));
      break;
    case "rename":
      packer.integer(operation.ino).integer(operation.parent).text(operation.name)
        .integer(operation.toParent).text(operation.toName).integer(operation.eid).u8(Number(operation.held));
      break;
    case "attributes":
      packer.integer(operation.ino).u32(operation.mode).text(operation.uid).text(operation.gid)
        .u8(operation.flags).time(operation.atime).time(operation.mtime);
      packer.integer(operation.size ?? UNCHANGED);
      break;
    case "write":
      packer.integer(operation.ino).integer(operation.offset);
      break;
    case "settle":
    case "forget":
      packer.integer(operation.ino);
      break;
    case "xattr":
      packer.integer(operation.ino).text(operation.name).bytes(operation.value);
      break;
    case "snapshot":
    case "unsnapshot":
      packer.text(operation.name);
      break;
    case "restore":
      packer.text(operation.snapshot).text(operation.path).u32(operation.held.length);
      for (const ino of operation.held) packer.integer(ino);
      if (operation.source !== undefined) packer.text(operation.source);
      break;
    case "receive":
      break;
  }
  return { type, payload: packer.packed() };
}

/** Decodes a record. Byte fields are views of the payload. Throws EIO if the record is not an operation. */
export function decode(type: number, payload: Uint8Array): Operation {
  const from = new FixedUnpacker(payload);
  const by = from.text();
  const time = from.time();
  switch (type) {
    case RECORD_TYPES.create:
    case RECORD_TYPES.file: {
      const created = {
        kind: "create",
        by,
        time,
        ino: from.integer(),
        parent: from.integer(),
        eid: from.integer(),
        name: from.text(),
        mode: from.u32(),
        uid: from.text(),
        gid: from.text(),
        flags: from.u8(),
        rdev: from.integer(),
        target: from.text(),
      } as const;
      if (type === RECORD_TYPES.create) return created;
      return { ...created, kind: "file", atime: from.time(), mtime: from.time(), bytes: from.rest() };
    }
    case RECORD_TYPES.chunks:
      return {
        kind: "chunks",
        by,
        time,
        ino: from.integer(),
        offset: from.integer(),
        spool: from.integer(),
        position: from.integer(),
        table: tableOf(from),
        ...from.left > 0 && { source: { root: from.integer(), path: from.text(), stamp: from.text() } },
      };
    case RECORD_TYPES.link:
      return {
        kind: "link",
        by,
        time,
        ino: from.integer(),
        parent: from.integer(),
        eid: from.integer(),
        name: from.text(),
      };
    case RECORD_TYPES.unlink:
      return {
        kind: "unlink",
        by,
        time,
        ino: from.integer(),
        parent: from.integer(),
        name: from.text(),
        held: from.u8() === 1,
      };
    case RECORD_TYPES.rename:
      return {
        kind: "rename",
        by,
        time,
        ino: from.integer(),
        parent: from.integer(),
        name: from.text(),
        toParent: from.integer(),
        toName: from.text(),
        eid: from.integer(),
        held: from.u8() === 1,
      };
    case RECORD_TYPES.attributes:
      return {
        kind: "attributes",
        by,
        time,
        ino: from.integer(),
        mode: from.u32(),
        uid: from.text(),
        gid: from.text(),
        flags: from.u8(),
        atime: from.time(),
        mtime: from.time(),
        size: sizeOf(from),
      };
    case RECORD_TYPES.write:
      return { kind: "write", by, time, ino: from.integer(), offset: from.integer(), bytes: from.rest() };
    case RECORD_TYPES.settle:
      return { kind: "settle", by, time, ino: from.integer() };
    case RECORD_TYPES.forget:
      return { kind: "forget", by, time, ino: from.integer() };
    case RECORD_TYPES.xattr:
      return { kind: "xattr", by, time, ino: from.integer(), name: from.text(), value: from.bytes() };
    case RECORD_TYPES.snapshot:
      return { kind: "snapshot", by, time, name: from.text() };
    case RECORD_TYPES.unsnapshot:
      return { kind: "unsnapshot", by, time, name: from.text() };
    case RECORD_TYPES.restore:
      return {
        kind: "restore",
        by,
        time,
        snapshot: from.text(),
        path: from.text(),
        held: integersOf(from),
        source: from.left > 0 ? from.text() : undefined,
      };
    case RECORD_TYPES.receive:
      return { kind: "receive", by, time };
  }
  throw new NineError("EIO", `A record of type ${type}, which this version does not support`);
}

function tableOf(from: FixedUnpacker): Uint8Array {
  const table = from.bytes();
  if (table === null) throw new NineError("EIO", "A record of chunks has no table");
  return table;
}

function integersOf(from: FixedUnpacker): number[] {
  const count = from.u32();
  const integers: number[] = [];
  // Do not preallocate: the count may come from a damaged record.
  for (let i = 0; i < count; i++) integers.push(from.integer());
  return integers;
}

function sizeOf(from: FixedUnpacker): number | undefined {
  const size = from.integer();
  return size === UNCHANGED ? undefined : size;
}
