/**
 * The launcher is a program of some twenty instructions that makes a list of system calls, the last of which is execve. A process
 * must confine itself between fork and exec, where no JavaScript can run (docs/design/isolation.md#the-launcher-and-the-broker).
 *
 * It reads the list from `CHANNEL`. If a call fails, it writes the call's place and error there and exits, so a program never
 * runs with a part of its fences.
 */
import { Buffer } from "node:buffer";
import { ELF_MACHINES } from "../../elf.ts";
import { NineError } from "../../../os/mod.ts";
import { type Architecture, numberOf, type SyscallName } from "./syscalls.ts";

/** The launcher's socket to the node. The descriptors of the program are below it. */
export const CHANNEL = 16;

const CODE_ADDRESS = 0x400000;
const STEPS_ADDRESS = 0x500000;
/** A step is the number of a call and its six arguments. */
const STEP_BYTES = 56;
/** Added to the number of a call whose failure is ignored. The kernel reads only the low 32 bits. */
const MAY_FAIL = 2 ** 32;
/** The list goes behind the step that reads it. */
const LIST_ADDRESS = STEPS_ADDRESS + STEP_BYTES;
const STEPS_MAX = 1200;
/** It is sent as one packet, which must fit the socket's default buffer. */
const LIST_BYTES_MAX = 200_000;
/** The largest page of both architectures. */
const PAGE_BYTES = 0x10000;

/** Each instruction with its bytes. launcher_test.ts assembles the one and compares it with the other. */
export const CODE: Record<Architecture, readonly (readonly [string, string])[]> = {
  x86_64: [
    ["bb00005000", "mov ebx, 0x500000"],
    ["8b03", "next: mov eax, [rbx]"],
    ["488b7b08", "mov rdi, [rbx + 8]"],
    ["488b7310", "mov rsi, [rbx + 16]"],
    ["488b5318", "mov rdx, [rbx + 24]"],
    ["4c8b5320", "mov r10, [rbx + 32]"],
    ["4c8b4328", "mov r8, [rbx + 40]"],
    ["4c8b4b30", "mov r9, [rbx + 48]"],
    ["0f05", "syscall"],
    ["4883c338", "add rbx, 56"],
    ["4885c0", "test rax, rax"],
    ["79db", "jns next"],
    ["f643cc01", "test byte ptr [rbx - 52], 1"],
    ["75d5", "jnz next"],
    // write(CHANNEL, {the next step, the result}, 16)
    ["50", "push rax"],
    ["53", "push rbx"],
    ["bf10000000", "mov edi, 16"],
    ["4889e6", "mov rsi, rsp"],
    ["ba10000000", "mov edx, 16"],
    ["b801000000", "mov eax, 1"],
    ["0f05", "syscall"],
    // exit_group(127)
    ["bf7f000000", "mov edi, 127"],
    ["b8e7000000", "mov eax, 231"],
    ["0f05", "syscall"],
  ],
  aarch64: [
    ["130aa0d2", "mov x19, #0x500000"],
    ["680240a9", "next: ldp x8, x0, [x19]"],
    ["610a41a9", "ldp x1, x2, [x19, #16]"],
    ["631242a9", "ldp x3, x4, [x19, #32]"],
    ["651a40f9", "ldr x5, [x19, #48]"],
    ["010000d4", "svc #0"],
    ["73e20091", "add x19, x19, #56"],
    ["40ffffb6", "tbz x0, #63, next"],
    ["28ff07b7", "tbnz x8, #32, next"],
    // write(CHANNEL, {the next step, the result}, 16)
    ["f303bfa9", "stp x19, x0, [sp, #-16]!"],
    ["000280d2", "mov x0, #16"],
    ["e1030091", "mov x1, sp"],
    ["020280d2", "mov x2, #16"],
    ["080880d2", "mov x8, #64"],
    ["010000d4", "svc #0"],
    // exit_group(127)
    ["e00f80d2", "mov x0, #127"],
    ["c80b80d2", "mov x8, #94"],
    ["010000d4", "svc #0"],
  ],
};

/** The launcher as an executable file, by elf(5). */
export function launcherFile(architecture: Architecture = Deno.build.arch): Uint8Array<ArrayBuffer> {
  const HEADER_BYTES = 64;
  const SEGMENT_BYTES = 56;
  const SEGMENTS = 3;
  const ET_EXEC = 2;
  const PT_LOAD = 1;
  const PT_GNU_STACK = 0x6474e551;
  const EXECUTE = 1;
  const WRITE = 2;
  const READ = 4;
  const entry = HEADER_BYTES + SEGMENTS * SEGMENT_BYTES;
  const segment = (type: number, flags: number, offset: number, at: number, stored: number, size: number) =>
    Buffer.concat([words(4, type, flags), words(8, offset, at, at, stored, size, PAGE_BYTES)]);
  const code = Buffer.from(CODE[architecture].map(([hex]) => hex).join(""), "hex");
  const head = Buffer.concat([
    // 64 bits, little-endian, version 1.
    Buffer.from("\x7fELF\x02\x01\x01".padEnd(16, "\0"), "latin1"),
    words(2, ET_EXEC, ELF_MACHINES[architecture]),
    words(4, 1),
    words(8, CODE_ADDRESS + entry, HEADER_BYTES, 0),
    words(4, 0),
    words(2, HEADER_BYTES, SEGMENT_BYTES, SEGMENTS, 0, 0, 0),
    segment(PT_LOAD, READ | EXECUTE, 0, CODE_ADDRESS, entry + code.length, entry + code.length),
    segment(PT_LOAD, READ | WRITE, PAGE_BYTES, STEPS_ADDRESS, 2 * STEP_BYTES, STEP_BYTES + LIST_BYTES_MAX),
    segment(PT_GNU_STACK, READ | WRITE, 0, 0, 0, 0),
    code,
  ], PAGE_BYTES);
  return Buffer.concat([
    head,
    words(8, numberOf("read", architecture)!, CHANNEL, LIST_ADDRESS, LIST_BYTES_MAX, 0, 0, 0),
    // The list overwrites this step, unless the node died first.
    words(8, numberOf("exit_group", architecture)!, 127, 0, 0, 0, 0, 0),
  ]);
}

/** A list of system calls for the launcher, with the data that they point to. */
export class Steps {
  readonly #bytes = new Uint8Array(LIST_BYTES_MAX);
  readonly #purposes: string[] = [];
  readonly #architecture: Architecture;
  #end = STEPS_MAX * STEP_BYTES;

  constructor(architecture: Architecture = Deno.build.arch) {
    this.#architecture = architecture;
  }

  /** `purpose` begins the error if the call fails. Texts and bytes are passed by their address. */
  add(purpose: string, call: SyscallName, ...args: (number | string | Uint8Array)[]): void {
    this.#add(purpose, numberOf(call, this.#architecture)!, args);
  }

  /** The launcher goes on if this call fails. */
  attempt(call: SyscallName, ...args: (number | string | Uint8Array)[]): void {
    this.#add(call, numberOf(call, this.#architecture)! + MAY_FAIL, args);
  }

  #add(purpose: string, number: number, args: (number | string | Uint8Array)[]): void {
    if (this.#purposes.length === STEPS_MAX) throw new NineError("E2BIG", "The process has too many paths");
    const values = args.map((arg) => typeof arg === "number" ? arg : this.place(arg));
    const step = new BigInt64Array(this.#bytes.buffer, this.#purposes.length * STEP_BYTES);
    for (const [i, value] of [number, ...values].entries()) {
      step[i] = BigInt(value);
    }
    this.#purposes.push(purpose);
  }

  /** The address that the data will have in the launcher. A text gets its NUL. */
  place(data: string | Uint8Array): number {
    const bytes = typeof data === "string" ? Buffer.from(`${data}\0`) : data;
    const at = this.#end;
    this.#end += Math.ceil(bytes.length / 8) * 8;
    if (this.#end > LIST_BYTES_MAX) {
      throw new NineError(
        "E2BIG",
        "The arguments, environment and paths of the process have more than 120 KB",
      );
    }
    this.#bytes.set(bytes, at);
    return LIST_ADDRESS + at;
  }

  /** The address of a `char *[]` that ends with NULL. Bytes must end with their own NUL. */
  placeAll(texts: readonly (string | Uint8Array)[]): number {
    return this.place(words(8, ...texts.map((text) => this.place(text)), 0));
  }

  get bytes(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#end);
  }

  /** Reads the launcher's report of a failed call. */
  failureIn(report: Uint8Array): { purpose: string; errno: number } {
    const view = new DataView(report.buffer, report.byteOffset);
    const index = (view.getUint32(0, true) - LIST_ADDRESS) / STEP_BYTES - 1;
    return { purpose: this.#purposes[index] ?? "Start the launcher", errno: -view.getInt32(8, true) };
  }
}

/** Little-endian integers of `size` bytes each. */
export function words(size: 2 | 4 | 8, ...values: number[]): Buffer<ArrayBuffer> {
  const bytes = Buffer.alloc(size * values.length);
  for (const [i, value] of values.entries()) {
    if (size === 8) bytes.writeBigInt64LE(BigInt(value), i * size);
    else bytes.writeUIntLE(value, i * size, size);
  }
  return bytes;
}
