/**
 * The imports of the world `wasi:cli/command` 0.2, for a filter. Streams, files, clocks and randomness are those that a core
 * module gets. There are no sockets, so their methods are left out: no guest can get a handle to call them on.
 */
import { WasiExit } from "../stop.ts";
import {
  ALWAYS_READY,
  type ComponentProcess,
  type HostFunction,
  PIECE_BYTES_MAX,
  STDERR,
  STDOUT,
  WasiMisuse,
} from "./process.ts";
import type { CallArguments, Resource, Value } from "./value.ts";
import { errnoForGuest } from "./error_code.ts";
import { FILESYSTEM_TYPES, getDirectories } from "./filesystem.ts";

/** The path of a packed file can carry a text to decode: see translators/engine/guest/legacy_text.ts. */
const PACKED_PATH_BYTES_MAX = 96 * 1024 * 1024;

/** The only import beyond WASI: translators/sdk/python/runtime/translator.wit explains it. */
const PACKED = "lux9:python/packed";
const OK = { isOk: true };
const CLOSED = { isOk: false, value: { variant: "closed" } };
const DENIED = { isOk: false, value: { enum: "access-denied" } };
const NS_PER_SECOND = 1_000_000_000n;
/** Of zeroes or random bytes in one call. */
const GENERATED_BYTES_MAX = 1024 * 1024;

export const INTERFACE_OF_RESOURCE: Readonly<Record<Resource, string>> = {
  "input-stream": "wasi:io/streams",
  "output-stream": "wasi:io/streams",
  "pollable": "wasi:io/poll",
  "network": "wasi:sockets/network",
  "error": "wasi:io/error",
  "descriptor": "wasi:filesystem/types",
  "directory-entry-stream": "wasi:filesystem/types",
};

export const INTERFACES: Readonly<Record<string, Readonly<Record<string, HostFunction>>>> = {
  "wasi:cli/environment": {
    "get-environment": ({ options }) => options.env.map((pair) => ({ tuple: [...pair] })),
    "get-arguments": ({ options }) => [...options.args],
    "initial-cwd": () => null,
  },
  "wasi:cli/exit": {
    "exit": (_, args) => exit(args.isOk(0) ? 0 : 1),
    "exit-with-code": (_, args) => exit(args.u8(0)),
  },
  "wasi:cli/stdin": { "get-stdin": (process) => process.open("input-stream") },
  "wasi:cli/stdout": { "get-stdout": (process) => process.open("output-stream", STDOUT) },
  "wasi:cli/stderr": { "get-stderr": (process) => process.open("output-stream", STDERR) },
  "wasi:cli/terminal-stdin": { "get-terminal-stdin": () => null },
  "wasi:cli/terminal-stdout": { "get-terminal-stdout": () => null },
  "wasi:cli/terminal-stderr": { "get-terminal-stderr": () => null },
  "wasi:io/error": { "[method]error.to-debug-string": (_, args) => `errno ${args.id(0)}` },
  "wasi:io/poll": {
    "[method]pollable.ready": (process, args) => process.isReady(args.id(0)),
    "[method]pollable.block": (process, args) => void process.poll([args.id(0)]),
    "poll": (process, args) => process.poll(args.ids(0)),
  },
  "wasi:io/streams": {
    "[method]input-stream.read": onStream(read),
    "[method]input-stream.blocking-read": onStream(read),
    "[method]input-stream.skip": onStream(skip),
    "[method]input-stream.blocking-skip": onStream(skip),
    "[method]input-stream.subscribe": (process) => process.open("pollable", ALWAYS_READY),
    "[method]output-stream.check-write": () => ({ isOk: true, value: BigInt(PIECE_BYTES_MAX) }),
    "[method]output-stream.write": onStream(write),
    "[method]output-stream.blocking-write-and-flush": onStream(write),
    "[method]output-stream.flush": () => OK,
    "[method]output-stream.blocking-flush": () => OK,
    "[method]output-stream.subscribe": (process) => process.open("pollable", ALWAYS_READY),
    "[method]output-stream.write-zeroes": onStream(writeZeroes),
    "[method]output-stream.blocking-write-zeroes-and-flush": onStream(writeZeroes),
    "[method]output-stream.splice": onStream(splice),
    "[method]output-stream.blocking-splice": onStream(splice),
  },
  "wasi:clocks/monotonic-clock": {
    "now": ({ options }) => options.clock.monotonicNs(),
    "resolution": ({ options }) => options.clock.resolutionNs ?? 1n,
    "subscribe-instant": (process, args) => process.timer(args.u64(0)),
    "subscribe-duration": (process, args) => process.timer(process.options.clock.monotonicNs() + args.u64(0)),
  },
  "wasi:clocks/wall-clock": {
    "now": ({ options }) => datetime(options.clock.realtimeNs()),
    "resolution": ({ options }) => datetime(options.clock.resolutionNs ?? 1n),
  },
  "wasi:random/random": { "get-random-bytes": randomBytes, "get-random-u64": randomU64 },
  "wasi:random/insecure": { "get-insecure-random-bytes": randomBytes, "get-insecure-random-u64": randomU64 },
  "wasi:random/insecure-seed": {
    "insecure-seed": (process) => ({ tuple: [randomU64(process), randomU64(process)] }),
  },
  "wasi:filesystem/preopens": { "get-directories": getDirectories },
  "wasi:filesystem/types": FILESYSTEM_TYPES,
  [PACKED]: {
    "read-base64": ({ options, files }, args) =>
      options.packedFile?.(args.path(0, PACKED_PATH_BYTES_MAX), files.descriptors)?.toBase64() ?? "",
  },
  "wasi:sockets/network": {},
  "wasi:sockets/instance-network": { "instance-network": (process) => process.open("network") },
  "wasi:sockets/ip-name-lookup": { "resolve-addresses": () => DENIED },
  "wasi:sockets/tcp-create-socket": { "create-tcp-socket": () => DENIED },
  "wasi:sockets/udp-create-socket": { "create-udp-socket": () => DENIED },
};

/** `wasi:io/poll` for the import `wasi:io/poll@0.2.6`. Undefined for a name that a component may not import. */
export function interfaceOf(name: string): string | undefined {
  if (name === PACKED) return name;
  return /^(wasi:[^@]+)@0\.2\.\d+$/.exec(name)?.[1];
}

function exit(code: number): never {
  throw new WasiExit(code);
}

/** Turns the failure of a file into a `stream-error`. */
function onStream(method: HostFunction): HostFunction {
  return (process, args) => {
    try {
      return method(process, args);
    } catch (thrown) {
      const error = process.open("error", errnoForGuest(thrown));
      return { isOk: false, value: { variant: "last-operation-failed", value: error } };
    }
  };
}

function read(process: ComponentProcess, args: CallArguments): Value {
  const bytes = process.read(args.id(0), args.u64(1));
  return bytes ? { isOk: true, value: bytes } : CLOSED;
}

function skip(process: ComponentProcess, args: CallArguments): Value {
  return countOf(process.read(args.id(0), args.u64(1)));
}

function splice(process: ComponentProcess, args: CallArguments): Value {
  const bytes = process.read(args.id(1), args.u64(2));
  if (bytes) process.write(args.id(0), bytes);
  return countOf(bytes);
}

function countOf(bytes: Uint8Array | undefined): Value {
  return bytes ? { isOk: true, value: BigInt(bytes.length) } : CLOSED;
}

function write(process: ComponentProcess, args: CallArguments): Value {
  process.write(args.id(0), args.bytes(1));
  return OK;
}

function writeZeroes(process: ComponentProcess, args: CallArguments): Value {
  process.write(args.id(0), zeroes(args.u64(1)));
  return OK;
}

function zeroes(length: bigint): Uint8Array {
  if (length > GENERATED_BYTES_MAX) {
    throw new WasiMisuse(`it asks for ${length} bytes in one call; the limit is ${GENERATED_BYTES_MAX}`);
  }
  return new Uint8Array(Number(length));
}

function randomBytes({ options }: ComponentProcess, args: CallArguments): Value {
  const bytes = zeroes(args.u64(0));
  options.random.fill(bytes);
  return bytes;
}

function randomU64({ options }: ComponentProcess): bigint {
  const number = new BigUint64Array(1);
  options.random.fill(new Uint8Array(number.buffer));
  return number[0];
}

function datetime(ns: bigint): Value {
  return { record: { seconds: ns / NS_PER_SECOND, nanoseconds: Number(ns % NS_PER_SECOND) } };
}
