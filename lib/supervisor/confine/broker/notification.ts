import { Buffer } from "node:buffer";
import { c, OPEN, PATH_MAX } from "../../../../os/libc/mod.ts";
import { NineError } from "../../../../os/mod.ts";
import { checked } from "../descriptors.ts";
import { words } from "../launcher.ts";
import { BROKERED, FOR_NAMES } from "../seccomp.ts";
import { numberOf } from "../syscalls.ts";

/** SECCOMP_IOCTL_NOTIF_*, of <linux/seccomp.h>. */
export const NOTIF = { RECV: 0xc0502100, SEND: 0xc0182101, ID_VALID: 0x40082102, ADDFD: 0x40182103 };

type Call = typeof BROKERED[number] | typeof FOR_NAMES[number];

const CALLS = new Map<number | undefined, Call>(
  [...BROKERED, ...FOR_NAMES].map((call) => [numberOf(call), call]),
);

/**
 * "continue": the kernel makes the call itself. The server can change its arguments until then, so that is only for calls that it
 * may make with any arguments.
 */
export type Answer = "done" | "continue" | "answered";

/**
 * A system call of a server that waits for the node's answer: see seccomp_unotify(2). The server can change its memory and its
 * descriptors at any time. So each argument is copied once, and the node makes the call itself, with the copy that it judged.
 */
export class Notification implements Disposable {
  readonly #listener: number;
  /** `struct seccomp_notif`: id[8] pid[4] flags[4] nr[4] arch[4] instruction_pointer[8] args[6 × 8]. */
  readonly #bytes: Buffer<ArrayBuffer>;
  readonly #opened = new DisposableStack();
  #memory: number | undefined;

  /** Undefined if the caller has been interrupted or killed meanwhile. */
  static receive(listener: number): Notification | undefined {
    const bytes = Buffer.alloc(80);
    return c.ioctl(listener, NOTIF.RECV, bytes) < 0 ? undefined : new Notification(listener, bytes);
  }

  private constructor(listener: number, bytes: Buffer<ArrayBuffer>) {
    this.#listener = listener;
    this.#bytes = bytes;
  }

  get call(): Call {
    return CALLS.get(this.#bytes.readInt32LE(16))!;
  }

  /** The calling thread's folder in /proc. */
  get proc(): string {
    return `/proc/${this.#bytes.readUInt32LE(8)}`;
  }

  int(argument: number): number {
    return this.#bytes.readInt32LE(32 + 8 * argument);
  }

  long(argument: number): bigint {
    return this.#bytes.readBigInt64LE(32 + 8 * argument);
  }

  /** A copy of the bytes that an argument points to. */
  bytes(argument: number, length: number): Buffer<ArrayBuffer> {
    return this.bytesAt(this.long(argument), length);
  }

  bytesAt(pointer: bigint, length: number): Buffer<ArrayBuffer> {
    const bytes = this.#read(pointer, length);
    if (bytes.length < length) throw new NineError(EFAULT, "An argument points to no memory");
    return bytes;
  }

  write(pointer: bigint, bytes: Uint8Array): void {
    const memory = this.own(c.open(cText(`${this.proc}/mem`), O_WRONLY | OPEN.CLOEXEC, 0));
    this.checkAlive();
    if (c.pwrite(memory, bytes, bytes.length, pointer) < bytes.length) {
      throw new NineError(EFAULT, "An argument points to no memory");
    }
  }

  /** A C string, with a character for each byte. */
  text(argument: number): string {
    const bytes = this.#read(this.long(argument), PATH_MAX);
    const end = bytes.indexOf(0);
    if (end < 0) throw new NineError(bytes.length < PATH_MAX ? EFAULT : "ENAMETOOLONG", "A name has no end");
    return bytes.toString("latin1", 0, end);
  }

  /** Takes the result of a call that opens something, and closes it after the answer. */
  own(result: number): number {
    return this.#opened.adopt(checked(result, "Open a file for a server"), c.close);
  }

  /** Throws if the caller has died, in which case `proc` may have been another process. */
  checkAlive(): void {
    checked(c.ioctl(this.#listener, NOTIF.ID_VALID, this.#id), "Find the calling thread");
  }

  /** Puts a descriptor of the node in the place of the caller's descriptor `there`. */
  replaceDescriptor(there: number, here: number, flags: number): void {
    const SETFD = 1;
    this.#addDescriptor(SETFD, here, there, flags);
  }

  /** Answers with a new descriptor. It takes one step, so that a signal cannot leave the caller a descriptor that it does not know. */
  answerWithDescriptor(here: number, flags: number): void {
    const SEND = 2;
    this.#addDescriptor(SEND, here, 0, flags);
  }

  answer(answer: Answer): void {
    const CONTINUE = 1;
    if (answer !== "answered") this.#send(0, answer === "continue" ? CONTINUE : 0);
  }

  refuse(errno: number): void {
    this.#send(errno, 0);
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  #addDescriptor(how: number, here: number, there: number, flags: number): void {
    const addfd = Buffer.concat([this.#id, words(4, how, here, there, flags & OPEN.CLOEXEC)]);
    checked(c.ioctl(this.#listener, NOTIF.ADDFD, addfd), "Hand a descriptor to a server");
  }

  #send(errno: number, flags: number): void {
    c.ioctl(
      this.#listener,
      NOTIF.SEND,
      Buffer.concat([this.#id, words(8, 0), words(4, -errno >>> 0, flags)]),
    );
  }

  get #id(): Buffer<ArrayBuffer> {
    return this.#bytes.subarray(0, 8);
  }

  #read(pointer: bigint, length: number): Buffer<ArrayBuffer> {
    this.#memory ??= this.own(c.open(cText(`${this.proc}/mem`), OPEN.CLOEXEC, 0));
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, Math.max(0, c.pread(this.#memory, bytes, length, pointer)));
  }
}

const EFAULT = 14;
const O_WRONLY = 1;

/** The C string of a text that has a character for each byte. */
export function cText(text: string): Buffer<ArrayBuffer> {
  return Buffer.from(`${text}\0`, "latin1");
}
