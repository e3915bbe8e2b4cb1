/** The seccomp filter of a sandbox, in classic BPF. It refuses the calls that namespaces do not contain, and allows all others. */
import { Errno } from "../../os/mod.ts";
import {
  ACTION,
  ARGUMENT,
  AUDIT_ARCH,
  numberOf,
  type SyscallName,
} from "../../lib/supervisor/confine/for_sandbox.ts";

export const CLONE_NEWUSER = 0x10000000;
/** Reaches the hypervisor from any network namespace. */
const AF_VSOCK = 40;
/** The calls of x32 have this bit. */
const X32_BIT = 0x40000000;
/** The user's keyrings, the kernel's log, and the interfaces in which holes are found most often. */
// deno-fmt-ignore
const REFUSED: readonly SyscallName[] = [
  "add_key", "request_key", "keyctl", "syslog", "bpf", "perf_event_open", "userfaultfd", "io_uring_setup",
];

/** `struct sock_filter`: code, jump if true, jump if false, operand. */
type Instruction = readonly [number, number, number, number];
const LOAD = 0x20;
const IF_EQUAL = 0x15;
const IF_ANY_BIT = 0x45;
const RETURN = 0x06;
const ALLOW: Instruction = [RETURN, 0, 0, ACTION.ALLOW];
const REFUSE: Instruction = [RETURN, 0, 0, ACTION.ERRNO | Errno.EPERM];
const UNKNOWN: Instruction = [RETURN, 0, 0, ACTION.ERRNO | Errno.ENOSYS];

export function sandboxFilter(): Uint8Array<ArrayBuffer> {
  const rule = (call: SyscallName, ...verdict: Instruction[]): Instruction[] => [
    [IF_EQUAL, 0, verdict.length, numberOf(call)!],
    ...verdict,
  ];
  const refuseIf = (call: SyscallName, argument: number, test: number, ...values: number[]) =>
    rule(
      call,
      [LOAD, 0, 0, 16 + 8 * argument],
      ...values.flatMap((value): Instruction[] => [[test, 0, 1, value], REFUSE]),
      ALLOW,
    );
  const program: Instruction[] = [
    // Another architecture has other numbers: x86_64 also runs the calls of i386.
    [LOAD, 0, 0, 4],
    [IF_EQUAL, 1, 0, AUDIT_ARCH[Deno.build.arch]],
    [RETURN, 0, 0, ACTION.KILL_PROCESS],
    [LOAD, 0, 0, 0],
    [IF_ANY_BIT, 0, 1, X32_BIT],
    UNKNOWN,
    ...REFUSED.flatMap((call) => rule(call, REFUSE)),
    // Its flags are in memory, which a filter cannot read. libc falls back to clone.
    ...rule("clone3", UNKNOWN),
    ...refuseIf("clone", 0, IF_ANY_BIT, CLONE_NEWUSER),
    ...refuseIf("unshare", 0, IF_ANY_BIT, CLONE_NEWUSER),
    // These type into a terminal.
    ...refuseIf("ioctl", 1, IF_EQUAL, ARGUMENT.TIOCSTI, ARGUMENT.TIOCLINUX),
    ...refuseIf("socket", 0, IF_EQUAL, AF_VSOCK),
    ALLOW,
  ];
  const words = program.flatMap(([code, yes, no, operand]) => [code | yes << 16 | no << 24, operand]);
  return new Uint8Array(Uint32Array.from(words).buffer);
}
