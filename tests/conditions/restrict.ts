/**
 * Runs a command as if on an older or more restricted kernel, by installing a seccomp filter and replacing itself with the command.
 *
 *     deno run -A tests/conditions/restrict.ts CONDITION[,CONDITION…] COMMAND [ARGUMENT…]
 *
 * A filter sees only the number of a system call and the arguments in registers. So it cannot hide result fields, files in /proc,
 * features of the FUSE protocol or the version that uname reports.
 */
import { Buffer } from "node:buffer";
import { constants } from "node:os";
import { fileURLToPath } from "node:url";

const { EAFNOSUPPORT, EINVAL, ENOPROTOOPT, ENOSYS, ENOTTY, EPERM } = constants.errno;

/** The numbers on x86_64 and on aarch64. */
const CALLS = {
  clone: [56, 220],
  clone3: [435, 435],
  close_range: [436, 436],
  faccessat2: [439, 439],
  fcntl: [72, 25],
  getsockopt: [55, 209],
  ioctl: [16, 29],
  landlock_add_rule: [445, 445],
  landlock_create_ruleset: [444, 444],
  landlock_restrict_self: [446, 446],
  madvise: [28, 233],
  memfd_create: [319, 279],
  mremap: [25, 216],
  pidfd_open: [434, 434],
  prctl: [157, 167],
  seccomp: [317, 277],
  socket: [41, 198],
  unshare: [272, 97],
  utimensat: [280, 88],
  waitid: [247, 95],
} as const;

/** Opcodes of classic BPF. */
const BPF = { LOAD: 0x20, IF_EQUAL: 0x15, IF_ABOVE: 0x25, IF_ANY_BIT: 0x45, RETURN: 0x06 } as const;
const SECCOMP_RET_ERRNO = 0x50000;
const SECCOMP_RET_ALLOW = 0x7fff0000;
const CLONE_NEWUSER = 0x10000000;

/** Compares the 32 bits at `offset` of `struct seccomp_data` with `value`. */
interface Comparison {
  readonly offset: number;
  readonly opcode: number;
  readonly value: number;
}

/** A system call fails with `errno` if all comparisons are true. */
interface Rule {
  readonly errno: number;
  readonly comparisons: readonly Comparison[];
}

/** Newer arguments of older calls, each with the version that introduced it: 508 is Linux 5.8. */
const NEWER_ARGUMENTS: readonly (readonly [number, Rule])[] = [
  [500, fail("seccomp", EINVAL, hasBit(1, 0x08))], // SECCOMP_FILTER_FLAG_NEW_LISTENER
  [501, fail("fcntl", EINVAL, equals(1, 1033), hasBit(2, 0x10))], // F_SEAL_FUTURE_WRITE
  [504, fail("waitid", EINVAL, equals(0, 3))], // P_PIDFD
  [504, fail("madvise", EINVAL, above(2, 19))], // MADV_COLD and later
  [504, fail("ioctl", ENOTTY, equals(1, 0xc0096616))], // FS_IOC_GET_ENCRYPTION_POLICY_EX
  [504, fail("ioctl", ENOTTY, equals(1, 0xc0506617))], // FS_IOC_ADD_ENCRYPTION_KEY
  [504, fail("ioctl", ENOTTY, equals(1, 0xc0406618))], // FS_IOC_REMOVE_ENCRYPTION_KEY
  [504, fail("ioctl", ENOTTY, equals(1, 0xc080661a))], // FS_IOC_GET_ENCRYPTION_KEY_STATUS
  [506, fail("unshare", EINVAL, hasBit(0, 0x80))], // CLONE_NEWTIME
  [507, fail("mremap", EINVAL, hasBit(3, 0x04))], // MREMAP_DONTUNMAP
  [507, fail("seccomp", EINVAL, hasBit(1, 0x10))], // SECCOMP_FILTER_FLAG_TSYNC_ESRCH
  [508, fail("utimensat", EINVAL, hasBit(3, 0x1000))], // AT_EMPTY_PATH
  [510, fail("pidfd_open", EINVAL, hasBit(1, 0o4000))], // PIDFD_NONBLOCK
  [511, fail("close_range", EINVAL, hasBit(2, 0x04))], // CLOSE_RANGE_CLOEXEC
  [514, fail("madvise", EINVAL, above(2, 21))], // MADV_POPULATE_READ and later
  [517, fail("prctl", EINVAL, equals(0, 0x53564d41))], // PR_SET_VMA
  [519, fail("seccomp", EINVAL, hasBit(1, 0x20))], // SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
  [603, fail("memfd_create", EINVAL, hasBit(1, 0x18))], // MFD_NOEXEC_SEAL, MFD_EXEC
  [603, fail("fcntl", EINVAL, equals(1, 1033), hasBit(2, 0x20))], // F_SEAL_EXEC
  [605, fail("getsockopt", ENOPROTOOPT, equals(1, 1), equals(2, 77))], // SO_PEERPIDFD
  [607, fail("ioctl", ENOTTY, equals(1, 0xc0606610))], // PAGEMAP_SCAN
  [609, fail("pidfd_open", EINVAL, hasBit(1, 0o200))], // PIDFD_THREAD
];

const CONDITIONS = {
  "linux-4.18": olderKernel(418, 334),
  "linux-5.4": olderKernel(504, 435),
  // close_range came with Linux 5.9, although its number is lower.
  "linux-5.8": [fail("close_range", ENOSYS), ...olderKernel(508, 439)],
  "linux-5.10": olderKernel(510, 440),
  // The filters of older container managers answer EPERM, not ENOSYS, to calls that they do not know. Two calls are exceptions
  // here, because with a current glibc no thread could start otherwise, and `test -r` would fail in every shell.
  "old-container": [fail("clone3", ENOSYS), fail("faccessat2", ENOSYS), failCallsAbove(334, EPERM)],
  "no-landlock": [
    fail("landlock_create_ruleset", ENOSYS),
    fail("landlock_add_rule", ENOSYS),
    fail("landlock_restrict_self", ENOSYS),
  ],
  // The flags of clone3 are in memory. ENOSYS makes libc use clone, as it does in Docker.
  "no-user-namespaces": [
    fail("unshare", EPERM, hasBit(0, CLONE_NEWUSER)),
    fail("clone", EPERM, hasBit(0, CLONE_NEWUSER)),
    fail("clone3", ENOSYS),
  ],
  "no-ipv6": [fail("socket", EAFNOSUPPORT, equals(0, 10))],
  "no-netlink": [fail("socket", EAFNOSUPPORT, equals(0, 16))],
} satisfies Record<string, readonly Rule[]>;

export type Condition = keyof typeof CONDITIONS;

/** The words to put in front of a command to run it under the conditions. */
export function restrict(...conditions: Condition[]): string[] {
  return [Deno.execPath(), "run", "-A", "--no-config", fileURLToPath(import.meta.url), conditions.join(",")];
}

function main([list = "", ...command]: readonly string[]): never {
  const names = list.split(",");
  if (command.length === 0 || !names.every((name) => Object.hasOwn(CONDITIONS, name))) {
    console.error("Usage: restrict.ts CONDITION[,CONDITION…] COMMAND [ARGUMENT…]");
    console.error(`Got "${list}". The conditions are ${Object.keys(CONDITIONS).join(", ")}`);
    Deno.exit(2);
  }
  const { symbols: libc } = Deno.dlopen("libc.so.6", {
    prctl: { parameters: ["i32", "usize", "buffer", "usize", "usize"], result: "i32" },
    signal: { parameters: ["i32", "usize"], result: "usize" },
    execvp: { parameters: ["buffer", "buffer"], result: "i32" },
    perror: { parameters: ["buffer"], result: "void" },
  });
  const PR_SET_SECCOMP = 22;
  const PR_SET_NO_NEW_PRIVS = 38;
  const SECCOMP_MODE_FILTER = 2n;
  const filter = compile(names.flatMap((name) => CONDITIONS[name as Condition]));
  const program = BigUint64Array.of(BigInt(filter.length / 2), addressOf(filter));
  const install = (): boolean => libc.prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program, 0n, 0n) === 0;
  // Only root may install a filter without no_new_privs, which stops setuid programs such as fusermount3.
  if (!install()) {
    libc.prctl(PR_SET_NO_NEW_PRIVS, 1n, null, 0n, 0n);
    if (!install()) {
      libc.perror(Buffer.from("Cannot install the seccomp filter\0"));
      Deno.exit(126);
    }
  }
  // Deno ignores SIGPIPE, and the command would inherit that.
  libc.signal(constants.signals.SIGPIPE, 0n);
  const words = command.map((word) => Buffer.from(`${word}\0`));
  libc.execvp(words[0], BigUint64Array.of(...words.map(addressOf), 0n));
  libc.perror(words[0]);
  Deno.exit(127);
}

function olderKernel(version: number, lastCall: number): Rule[] {
  const newer = NEWER_ARGUMENTS.filter(([since]) => since > version);
  return [failCallsAbove(lastCall, ENOSYS), ...newer.map(([, rule]) => rule)];
}

function failCallsAbove(lastCall: number, errno: number): Rule {
  return { errno, comparisons: [{ offset: 0, opcode: BPF.IF_ABOVE, value: lastCall }] };
}

function fail(call: keyof typeof CALLS, errno: number, ...ofArguments: Comparison[]): Rule {
  const value = CALLS[call][Deno.build.arch === "x86_64" ? 0 : 1];
  return { errno, comparisons: [{ offset: 0, opcode: BPF.IF_EQUAL, value }, ...ofArguments] };
}

function equals(argument: number, value: number): Comparison {
  return { offset: 16 + 8 * argument, opcode: BPF.IF_EQUAL, value };
}

function above(argument: number, value: number): Comparison {
  return { ...equals(argument, value), opcode: BPF.IF_ABOVE };
}

function hasBit(argument: number, bits: number): Comparison {
  return { ...equals(argument, bits), opcode: BPF.IF_ANY_BIT };
}

/** An array of `struct sock_filter`. A comparison that is false jumps to the next rule. */
function compile(rules: readonly Rule[]): Uint32Array<ArrayBuffer> {
  const words: number[] = [];
  for (const { errno, comparisons } of rules) {
    for (const [index, { offset, opcode, value }] of comparisons.entries()) {
      const instructionsLeft = 2 * (comparisons.length - index) - 1;
      words.push(BPF.LOAD, offset, opcode | instructionsLeft << 24, value);
    }
    words.push(BPF.RETURN, SECCOMP_RET_ERRNO | errno);
  }
  return Uint32Array.of(...words, BPF.RETURN, SECCOMP_RET_ALLOW);
}

/** Keeps the buffers whose addresses C has from the garbage collector. */
const pinned: ArrayBufferView[] = [];

function addressOf(bytes: ArrayBufferView<ArrayBuffer>): bigint {
  pinned.push(bytes);
  return Deno.UnsafePointer.value(Deno.UnsafePointer.of(bytes));
}

if (import.meta.main) main(Deno.args);
