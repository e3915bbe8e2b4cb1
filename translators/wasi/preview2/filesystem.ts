/** `wasi:filesystem` 0.2. It only converts arguments and results: paths and files are handled by the code of preview 1. */
import type { Attr, Change, FileServer } from "../../../9p/mod.ts";
import { Filetype, Oflag } from "../abi.ts";
import { sizeOf } from "../calls/descriptor_functions.ts";
import { openAt } from "../calls/path_open.ts";
import * as paths from "../calls/path_operations.ts";
import { existing, type Last, type ResolvedPath } from "../calls/resolve.ts";
import { attrOf, changeAttr, filetypeOf } from "../descriptor.ts";
import { directoryOf } from "../process.ts";
import { Right, TREE_RIGHTS } from "../rights.ts";
import { errnoForGuest, errorCodeOf } from "./error_code.ts";
import { type ComponentProcess, type HostFunction, PIECE_BYTES_MAX } from "./process.ts";
import type { CallArguments, Value } from "./value.ts";

type Method = (process: ComponentProcess, args: CallArguments) => Value | void;

const TYPES: Readonly<Record<number, string>> = {
  [Filetype.DIRECTORY]: "directory",
  [Filetype.REGULAR_FILE]: "regular-file",
  [Filetype.SYMBOLIC_LINK]: "symbolic-link",
};
const OPEN_FLAGS = {
  create: Oflag.CREAT,
  directory: Oflag.DIRECTORY,
  exclusive: Oflag.EXCL,
  truncate: Oflag.TRUNC,
};
const RIGHTS = { read: Right.FD_READ, write: Right.FD_WRITE };

/** The methods of `descriptor` that return a `result`. */
const METHODS: Readonly<Record<string, Method>> = {
  "read-via-stream": (process, args) => openStream(process, args.id(0), "read", sizeOf(args.u64(1))),
  "write-via-stream": (process, args) => openStream(process, args.id(0), "write", sizeOf(args.u64(1))),
  "append-via-stream": (process, args) => openStream(process, args.id(0), "write", undefined),
  "advise": () => {},
  "sync": ({ files }, args) => files.opened(args.id(0)).sync(false),
  "sync-data": ({ files }, args) => files.opened(args.id(0)).sync(true),
  "get-flags": flagsOf,
  "get-type": ({ files }, args) => typeOf(filetypeOf(files.opened(args.id(0)).attr().mode)),
  "set-size": ({ files }, args) => files.file(args.id(0), "write").change({ size: sizeOf(args.u64(1)) }),
  "set-times": ({ files }, args) => files.opened(args.id(0)).change(timesAt(args, 1)),
  "read": read,
  "write": ({ files }, args) =>
    BigInt(files.file(args.id(0), "write").writeAt(args.bytes(1), sizeOf(args.u64(2)))),
  "read-directory": (process, args) =>
    process.open("directory-entry-stream", process.files.addListing(process.files.directory(args.id(0)))),
  "create-directory-at": ({ files }, args) =>
    paths.createDirectory(files.directory(args.id(0)), args.path(1)),
  "stat": ({ files }, args) => statOf(files.opened(args.id(0)).attr()),
  "stat-at": (process, args) => {
    const { mount, node } = placeOf(process, args);
    return statOf(attrOf(mount, node));
  },
  "set-times-at": (process, args) => {
    const { mount, node } = placeOf(process, args);
    changeAttr(mount, node, timesAt(args, 3));
  },
  "link-at": ({ files }, args) =>
    paths.link(
      files.directory(args.id(0)),
      args.path(2),
      lastOf(args),
      files.directory(args.id(3)),
      args.path(4),
    ),
  "open-at": open,
  "readlink-at": ({ files }, args) => paths.readlink(files.directory(args.id(0)), args.path(1)),
  "remove-directory-at": ({ files }, args) =>
    paths.removeDirectory(files.directory(args.id(0)), args.path(1)),
  "rename-at": ({ files }, args) =>
    paths.rename(files.directory(args.id(0)), args.path(1), files.directory(args.id(2)), args.path(3)),
  "symlink-at": ({ files }, args) => paths.symlink(args.path(1), files.directory(args.id(0)), args.path(2)),
  "unlink-file-at": ({ files }, args) => paths.unlinkFile(files.directory(args.id(0)), args.path(1)),
  "metadata-hash": ({ files }, args) => hashOf(files.opened(args.id(0))),
  "metadata-hash-at": (process, args) => hashOf(placeOf(process, args)),
};

export const FILESYSTEM_TYPES: Readonly<Record<string, HostFunction>> = {
  ...Object.fromEntries(
    Object.entries(METHODS).map(([name, method]) => [`[method]descriptor.${name}`, withResult(method)]),
  ),
  "[method]descriptor.is-same-object": ({ files }, args) =>
    identityOf(files.opened(args.id(0))) === identityOf(files.opened(args.id(1))),
  "[method]directory-entry-stream.read-directory-entry": withResult(({ files }, args) => {
    const entry = files.listings.get(args.id(0))?.next().value;
    return entry ? { some: { record: { type: typeOf(entry.filetype), name: entry.name } } } : null;
  }),
  // The id of an error is its errno.
  "filesystem-error-code": (_, args) => ({ some: errorCodeOf(args.id(0)) }),
};

export function getDirectories(process: ComponentProcess): Value {
  const devices = new Map<FileServer, bigint>();
  return process.options.preopens.map((preopen) => {
    const id = process.files.descriptors.add(directoryOf(preopen, devices));
    return { tuple: [process.open("descriptor", id), preopen.guestPath] };
  });
}

function withResult(method: Method): HostFunction {
  return (process, args) => {
    try {
      return { isOk: true, value: method(process, args) as Value | undefined };
    } catch (thrown) {
      return { isOk: false, value: errorCodeOf(errnoForGuest(thrown)) };
    }
  };
}

function open(process: ComponentProcess, args: CallArguments): Value {
  const { files } = process;
  const oflags = bitsOf(args.flags(3), OPEN_FLAGS);
  const wanted = { oflags, base: bitsOf(args.flags(4), RIGHTS), inheriting: TREE_RIGHTS, fdflags: 0 };
  const id = openAt(files.descriptors, files.directory(args.id(0)), args.path(2), lastOf(args), wanted);
  return process.open("descriptor", id);
}

function bitsOf(names: readonly string[], bits: Readonly<Record<string, number>>): number {
  return Object.entries(bits).reduce((all, [name, bit]) => names.includes(name) ? all | bit : all, 0);
}

function openStream(
  process: ComponentProcess,
  id: number,
  use: "read" | "write",
  offset: number | undefined,
): Value {
  const stream = process.files.addStream({ file: process.files.file(id, use), offset });
  return process.open(use === "read" ? "input-stream" : "output-stream", stream);
}

function flagsOf({ files }: ComponentProcess, args: CallArguments): Value {
  const { kind, rights, mount } = files.opened(args.id(0));
  if (kind === "directory") return { flags: mount.writable ? ["read", "mutate-directory"] : ["read"] };
  return { flags: Object.entries(RIGHTS).flatMap(([name, bit]) => rights & bit ? [name] : []) };
}

function read({ files }: ComponentProcess, args: CallArguments): Value {
  const into = new Uint8Array(Math.min(Number(args.u64(1)), PIECE_BYTES_MAX));
  const count = files.file(args.id(0), "read").readAt(into, sizeOf(args.u64(2)));
  return { tuple: [into.subarray(0, count), count === 0 && into.length > 0] };
}

/** For the methods whose arguments begin with a descriptor, `path-flags` and a path. */
function placeOf({ files }: ComponentProcess, args: CallArguments): ResolvedPath {
  return existing(files.directory(args.id(0)), args.path(2), lastOf(args));
}

function lastOf(args: CallArguments): Last {
  return args.flags(1).includes("symlink-follow") ? "follow" : "nofollow";
}

function timesAt(args: CallArguments, index: number): Change {
  return { atime: args.newTimestamp(index), mtime: args.newTimestamp(index + 1) };
}

function typeOf(filetype: number): Value {
  return { enum: TYPES[filetype] ?? "unknown" };
}

function statOf(attr: Attr): Value {
  const time = (seconds: number, nanoseconds: number) => ({
    some: { record: { seconds: BigInt(seconds), nanoseconds } },
  });
  return {
    record: {
      "type": typeOf(filetypeOf(attr.mode)),
      "link-count": BigInt(attr.nlink),
      "size": BigInt(attr.size),
      "data-access-timestamp": time(attr.atimeSec, attr.atimeNsec),
      "data-modification-timestamp": time(attr.mtimeSec, attr.mtimeNsec),
      "status-change-timestamp": time(attr.ctimeSec, attr.ctimeNsec),
    },
  };
}

/** The C library takes `lower` as the inode number, and gives all files the same device. */
function hashOf(resolved: Pick<ResolvedPath, "mount" | "node">): Value {
  return { record: { lower: identityOf(resolved), upper: 0n } };
}

function identityOf({ mount, node }: Pick<ResolvedPath, "mount" | "node">): bigint {
  return BigInt(mount.server.qid(node).path) ^ (mount.device << 56n);
}
