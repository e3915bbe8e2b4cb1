import { bytesOfName, bytesOfPath, NineError } from "../../../9p/interface/mod.ts";
import { PATH_MAX } from "../../../os/libc/mod.ts";

/**
 * C strings in buffers that are used again and again, outside V8's heap so that they never move. What a function here
 * returns is valid until it is called again with the same slot; calls with two names use both slots.
 */
const slots = [new Uint8Array(new ArrayBuffer(PATH_MAX)), new Uint8Array(new ArrayBuffer(PATH_MAX))] as const;
const encoder = new TextEncoder();

/** "", for calls with AT_EMPTY_PATH. */
export const EMPTY = new Uint8Array(new ArrayBuffer(8));
/** ".": a directory itself. */
export const DOT = new Uint8Array(new ArrayBuffer(8));
DOT[0] = 0x2e;

/**
 * One component of a path, as the bytes that it stands for on the machine. The engine has checked names already; `/`, NUL, `.` and `..` are refused here once more,
 * since they are what would lead out of the folder.
 */
export function component(name: string, slot: 0 | 1 = 0): Uint8Array<ArrayBuffer> {
  const into = slots[slot];
  const length = name.length;
  if (length === 0 || name === "." || name === "..") throw bad(name);
  if (length >= PATH_MAX) {
    throw new NineError("ENAMETOOLONG", `A name has ${length} characters, but at most 255 bytes are allowed`);
  }
  for (let i = 0; i < length; i++) {
    const code = name.charCodeAt(i);
    if (code === 0x2f || code === 0) throw bad(name);
    if (code > 0x7f || code === 0x5c) {
      if (name.includes("/") || name.includes("\0")) throw bad(name);
      return code === 0x5c || name.includes("\\") ? put(bytesOfName(name), into) : encoded(name, into);
    }
    into[i] = code;
  }
  into[length] = 0;
  return into;
}

/** A whole path or a symlink's target, likewise. */
export function path(value: string, slot: 0 | 1 = 0): Uint8Array<ArrayBuffer> {
  return put(bytesOfPath(checked(value)), slots[slot]);
}

/** The name of an extended attribute, likewise. */
export function attribute(name: string): Uint8Array<ArrayBuffer> {
  return put(bytesOfName(checked(name)), slots[0]);
}

/** The decimal digits of a descriptor, a name below /proc/self/fd. */
export function digits(fd: number, slot: 0 | 1 = 0): Uint8Array<ArrayBuffer> {
  const into = slots[slot];
  into[writeDigits(fd, into, 0)] = 0;
  return into;
}

const PROC = encoder.encode("/proc/self/fd/");
const procPath = new Uint8Array(new ArrayBuffer(PATH_MAX));
procPath.set(PROC);

/** `/proc/self/fd/N`: the file that N stands for, for calls that take no descriptor. */
export function procfd(fd: number): Uint8Array<ArrayBuffer> {
  procPath[writeDigits(fd, procPath, PROC.length)] = 0;
  return procPath;
}

/** `/proc/self/fd/N/name`, where `name` is a C string such as `component` gives. */
export function procfdChild(fd: number, name: Uint8Array): Uint8Array<ArrayBuffer> {
  let at = writeDigits(fd, procPath, PROC.length);
  procPath[at++] = 0x2f;
  for (let i = 0; at < PATH_MAX - 1 && name[i] !== 0; i++) procPath[at++] = name[i];
  procPath[at] = 0;
  return procPath;
}

/** Refuses a negative descriptor: the digit for -1 would be `/`, the root of the machine. */
function writeDigits(value: number, into: Uint8Array, at: number): number {
  if (!(value >= 0)) throw new NineError("EBADF", `Descriptor ${value} stands for no file`);
  let dentries = 1;
  for (let rest = value; rest >= 10; rest = Math.trunc(rest / 10)) dentries++;
  for (let i = at + dentries - 1; i >= at; i--) {
    into[i] = 0x30 + value % 10;
    value = Math.trunc(value / 10);
  }
  return at + dentries;
}

function encoded(value: string, into: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  const { read, written } = encoder.encodeInto(value, into);
  if (read < value.length || written >= into.length) {
    throw new NineError("ENAMETOOLONG", `${value.length} characters; at most ${into.length - 1} bytes`);
  }
  into[written] = 0;
  return into;
}

function put(bytes: Uint8Array, into: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  if (bytes.length >= into.length) {
    throw new NineError("ENAMETOOLONG", `${bytes.length} bytes; at most ${into.length - 1}`);
  }
  into.set(bytes);
  into[bytes.length] = 0;
  return into;
}

function checked(text: string): string {
  if (text.includes("\0")) throw new NineError("EINVAL", `NUL within ${JSON.stringify(text)}`);
  return text;
}

function bad(name: string): NineError {
  return new NineError("EINVAL", `${JSON.stringify(name)} is not one component of a path`);
}
