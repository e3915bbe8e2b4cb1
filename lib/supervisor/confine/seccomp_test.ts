/** The filter as the kernel would run it, for the architecture that this machine is not, too. tests/isolation runs it for real. */
import assert from "node:assert/strict";
import { Errno } from "../../../os/mod.ts";
import { ACTION, ARGUMENT, AUDIT_ARCH, seccompFilter } from "./seccomp.ts";
import { numberOf, type SyscallName } from "./syscalls.ts";

const PID = 4321;
const NOTHING = { hasFolders: false, writesFolders: false, hasDevices: false, hasAddresses: false };
const REFUSED = ACTION.ERRNO | Errno.EPERM;
const UNKNOWN = ACTION.ERRNO | Errno.ENOSYS;

function judge(filter: Uint8Array, arch: number, number: number, ...args: number[]): number {
  const data = [number, arch, 0, 0, ...args.flatMap((arg) => [arg, 0])];
  const program = new Uint32Array(filter.buffer);
  let value = 0;
  for (let at = 0;; at++) {
    const [head, k] = program.subarray(2 * at);
    const code = head & 0xffff;
    const yes = head >> 16 & 0xff;
    const no = head >>> 24;
    if (code === 0x06) return k;
    else if (code === 0x20) value = data[k / 4] ?? 0;
    else if (code === 0x54) value = (value & k) >>> 0;
    else if (code === 0x15) at += value === k ? yes : no;
    else if (code === 0x25) at += value > k ? yes : no;
    else assert.fail(`No instruction at ${at}`);
  }
}

for (const architecture of ["x86_64", "aarch64"] as const) {
  Deno.test(`the seccomp filter for ${architecture} judges calls by their architecture, number and arguments`, () => {
    const arch = AUDIT_ARCH[architecture];
    const options = { pid: PID, landlockAbi: 6, hasBroker: true, ...NOTHING };
    const filter = seccompFilter(options, architecture);
    const of = (filter: Uint8Array) => (call: SyscallName, ...args: number[]) =>
      judge(filter, arch, numberOf(call, architecture)!, ...args);
    const plain = of(filter);
    assert.equal(judge(filter, 0x40000003, 3), ACTION.KILL_PROCESS, "i386");
    assert.equal(judge(filter, arch, 0x40000000), UNKNOWN, "x32");
    assert.equal(judge(filter, arch, 425), REFUSED, "io_uring_setup");
    assert.equal(judge(filter, arch, 452), UNKNOWN, "fchmodat2");
    assert.equal(judge(filter, arch, architecture === "x86_64" ? 101 : 117), REFUSED, "ptrace");
    assert.equal(plain("read"), ACTION.ALLOW);
    assert.deepEqual([PID, 0, 1, 0xffffffff].map((pid) => plain("kill", pid)), [
      ACTION.ALLOW,
      REFUSED,
      REFUSED,
      REFUSED,
    ]);
    assert.deepEqual([plain("clone", 0x3d0f00), plain("clone", 17)], [ACTION.ALLOW, REFUSED]);
    assert.equal(plain("fchmodat"), ACTION.USER_NOTIF);
    assert.equal(plain("ioctl", 0, 0x5402), REFUSED);

    const granted = of(seccompFilter({ ...options, hasDevices: true, hasAddresses: true }, architecture));
    const TCSETS = 0x5402;
    const FIOSETOWN = 0x8901;
    const FS_IOC_SETFLAGS = 0x40086602;
    const MPTCP = 262;
    assert.equal(granted("ioctl", 0, TCSETS), ACTION.ALLOW);
    for (const request of [ARGUMENT.TIOCSTI, FIOSETOWN, FS_IOC_SETFLAGS]) {
      assert.equal(granted("ioctl", 0, request), REFUSED);
    }
    assert.deepEqual(
      [granted("socket", 10, 0x80801, 0), granted("socket", 2, 1, MPTCP)],
      [ACTION.ALLOW, REFUSED],
    );

    const withUdp = of(seccompFilter({ ...options, hasAddresses: true, hasUdp: true }, architecture));
    const DGRAM = 2;
    const RAW = 3;
    const ICMP = 1;
    assert.equal(withUdp("socket", 2, DGRAM, 0), ACTION.ALLOW);
    assert.deepEqual(
      [
        granted("socket", 2, DGRAM, 0),
        withUdp("socket", 2, DGRAM, ICMP),
        withUdp("socket", 2, RAW, 0),
        withUdp("socket", 1, DGRAM, 0),
      ],
      Array(4).fill(REFUSED),
    );

    const IP_OPTIONS = 4;
    assert.deepEqual(
      [
        withUdp("setsockopt", 3, ARGUMENT.IPPROTO_IP, ARGUMENT.IP_RECVERR),
        withUdp("setsockopt", 3, ARGUMENT.IPPROTO_IPV6, ARGUMENT.IPV6_RECVERR),
        withUdp("setsockopt", 3, ARGUMENT.IPPROTO_IP, IP_OPTIONS),
      ],
      [ACTION.ALLOW, ACTION.ALLOW, REFUSED],
    );

    const alone = of(seccompFilter({ ...options, hasAddresses: true, hasBroker: false }, architecture));
    for (const call of ["fchmodat", "connect", "bind", "listen"] as const) assert.equal(alone(call), REFUSED);
  });
}
