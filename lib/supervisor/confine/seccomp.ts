/** The seccomp filter of a server, in classic BPF: see seccomp(2). A call that no rule allows fails. */
import { AF_INET, AF_INET6, AF_UNIX, SOCK_DGRAM, SOCK_STREAM } from "../../../os/libc/mod.ts";
import { Errno } from "../../../os/mod.ts";
import { SINCE } from "./landlock.ts";
import {
  type Architecture,
  GETXATTRAT,
  harmlessNumbers,
  LAST_KNOWN,
  numberOf,
  type SyscallName,
} from "./syscalls.ts";

export interface FilterOptions {
  readonly pid: number;
  readonly landlockAbi: number;
  /** It was granted a folder. */
  readonly hasFolders: boolean;
  /** It was granted a folder for writing. */
  readonly writesFolders: boolean;
  readonly hasDevices: boolean;
  readonly hasAddresses: boolean;
  /** It may send datagrams. Their addresses are in memory, so they may go anywhere. */
  readonly hasUdp?: boolean;
  /** The node also answers the calls of `FOR_NAMES`. */
  readonly hasNameSockets?: boolean;
  /** The node answers the calls of `BROKERED`. Otherwise they are refused. */
  readonly hasBroker: boolean;
}

/** Landlock does not cover these changes of a file, and knows ports but no hosts. */
// deno-fmt-ignore
export const BROKERED = [
  "chmod", "fchmod", "fchmodat", "chown", "lchown", "fchown", "fchownat", "utimensat", "truncate",
  "setxattr", "lsetxattr", "fsetxattr", "removexattr", "lremovexattr", "fremovexattr",
  "connect", "bind",
] as const satisfies readonly SyscallName[];

/** These make a unix socket look like one to a name server: see broker/name_sockets.ts. */
// deno-fmt-ignore
export const FOR_NAMES = [
  "socket", "getsockname", "getpeername", "sendto", "recvfrom", "recvmsg",
] as const satisfies readonly SyscallName[];

/** SECCOMP_RET_*. */
export const ACTION = { KILL_PROCESS: 0x80000000, ERRNO: 0x50000, USER_NOTIF: 0x7fc00000, ALLOW: 0x7fff0000 };
export const AUDIT_ARCH = { x86_64: 0xc000003e, aarch64: 0xc00000b7 };

/** The arguments that the rules look at. syscalls_test.ts compares them with the headers. */
export const ARGUMENT = {
  CLONE_THREAD: 0x10000,
  F_SETOWN: 8,
  F_SETOWN_EX: 15,
  F_SETLEASE: 1024,
  TCGETS: 0x5401,
  TIOCGWINSZ: 0x5413,
  TIOCSTI: 0x5412,
  TIOCLINUX: 0x541c,
  TIOCSETD: 0x5423,
  FIONREAD: 0x541b,
  FIONBIO: 0x5421,
  FIONCLEX: 0x5450,
  FIOCLEX: 0x5451,
  PR_SET_NAME: 15,
  PR_GET_NAME: 16,
  PR_GET_DUMPABLE: 3,
  PR_SET_DUMPABLE: 4,
  PR_SET_KEEPCAPS: 8,
  PR_CAPBSET_READ: 23,
  PR_SET_TIMERSLACK: 29,
  PR_SET_NO_NEW_PRIVS: 38,
  PR_GET_NO_NEW_PRIVS: 39,
  PR_SET_VMA: 0x53564d41,
  MSG_FASTOPEN: 0x20000000,
  SOL_SOCKET: 1,
  IPPROTO_IP: 0,
  IPPROTO_TCP: 6,
  IPPROTO_UDP: 17,
  IPPROTO_IPV6: 41,
  IP_TOS: 1,
  IP_RECVERR: 11,
  IPV6_RECVERR: 25,
  IPV6_V6ONLY: 26,
  IPV6_TCLASS: 67,
  TCP_ULP: 31,
  O_ACCMODE: 3,
  O_TRUNC: 0o1000,
} as const;

/** `struct sock_filter`: code, jump if true, jump if false, operand. */
type Instruction = readonly [number, number, number, number];
/** Instructions that end by returning an action. */
type Verdict = readonly Instruction[];

const LOAD = 0x20;
const AND = 0x54;
const IF_EQUAL = 0x15;
const IF_ABOVE = 0x25;
const RETURN = 0x06;
const returning = (action: number): Verdict => [[RETURN, 0, 0, action]];
const ALLOW = returning(ACTION.ALLOW);
const REFUSE = returning(ACTION.ERRNO | Errno.EPERM);
/** Makes libc fall back to an older call. */
const UNKNOWN = returning(ACTION.ERRNO | Errno.ENOSYS);

/** Stands for the process's pid in a filter that is made once for many processes. No argument of a rule has this value. */
const OWN_PID = 0x7fffffff;
/** Making one takes 2 ms of a start. There are only a few combinations of options. */
const made = new Map<string, Uint32Array>();

export function seccompFilter(
  { pid, ...options }: FilterOptions,
  architecture: Architecture = Deno.build.arch,
): Uint8Array {
  const key = JSON.stringify([options, architecture]);
  if (!made.has(key)) made.set(key, compile({ ...options, pid: OWN_PID }, architecture));
  return new Uint8Array(made.get(key)!.map((word) => word === OWN_PID ? pid : word).buffer);
}

function compile(options: FilterOptions, architecture: Architecture): Uint32Array {
  const verdicts = new Map<number | undefined, Verdict>(harmlessNumbers(architecture).map((n) => [n, ALLOW]));
  for (const [call, verdict] of Object.entries(rules(options))) {
    verdicts.set(numberOf(call as SyscallName, architecture), verdict);
  }
  verdicts.delete(undefined);
  verdicts.set(GETXATTRAT, options.hasFolders ? ALLOW : UNKNOWN);
  const program: Instruction[] = [
    // Another architecture has other numbers: x86_64 also runs the calls of i386.
    [LOAD, 0, 0, 4],
    [IF_EQUAL, 1, 0, AUDIT_ARCH[architecture]],
    ...returning(ACTION.KILL_PROCESS),
    [LOAD, 0, 0, 0],
    ...[...verdicts].flatMap(([number, verdict]): Verdict => [
      [IF_EQUAL, 0, verdict.length, number!],
      ...verdict,
    ]),
    // This includes the calls of x32, which have bit 30 set.
    [IF_ABOVE, 0, 1, LAST_KNOWN],
    ...UNKNOWN,
    ...REFUSE,
  ];
  return Uint32Array.from(program.flatMap(([code, yes, no, k]) => [code | yes << 16 | no << 24, k]));
}

function rules(options: FilterOptions): Partial<Record<SyscallName, Verdict>> {
  const { pid, landlockAbi, hasFolders, writesFolders, hasDevices, hasAddresses, hasBroker } = options;
  const K = ARGUMENT;
  const itself = when(0, [pid], ALLOW, REFUSE);
  const itselfOrZero = when(0, [0, pid], ALLOW, REFUSE);
  const withFolders = hasFolders ? ALLOW : REFUSE;
  const brokered = hasBroker ? returning(ACTION.USER_NOTIF) : REFUSE;
  const tcp = when(2, [0, K.IPPROTO_TCP], ALLOW, REFUSE);
  const forNames = options.hasNameSockets ? brokered : ALLOW;
  const udp = options.hasUdp || options.hasNameSockets
    ? when(1, [SOCK_DGRAM], when(2, [0, K.IPPROTO_UDP], forNames, REFUSE), REFUSE, 0xf)
    : REFUSE;
  // send(2) and recv(2) are these calls without an address, and need not wait for the node.
  const withAddress = when(4, [0], ALLOW, forNames);
  // TCP Fast Open connects without connect().
  const sending = (flags: number, verdict = ALLOW) => when(flags, [0], verdict, REFUSE, K.MSG_FASTOPEN);
  // Before Landlock knew of truncation, opening a file with O_TRUNC, but not for writing, emptied it.
  const truncates = landlockAbi < SINCE.truncate;
  // Landlock does not judge the access mode 3, which opens any file or device for ioctl alone.
  const unjudged = [K.O_ACCMODE, K.O_ACCMODE | K.O_TRUNC, ...truncates ? [K.O_TRUNC] : []];
  const opening = (flags: number) => when(flags, unjudged, REFUSE, ALLOW, K.O_TRUNC | K.O_ACCMODE);
  // Other options of IP could route packets by way of another host. The resolver of glibc gives up unless it can set RECVERR.
  const option = (level: number, names: number[], otherwise: Verdict) =>
    when(1, [level], when(2, names, ALLOW, REFUSE), otherwise);
  const ofIp = option(
    K.IPPROTO_IP,
    [K.IP_TOS, K.IP_RECVERR],
    option(K.IPPROTO_IPV6, [K.IPV6_V6ONLY, K.IPV6_TCLASS, K.IPV6_RECVERR], REFUSE),
  );
  // deno-fmt-ignore
  const prctls = [
    K.PR_SET_NAME, K.PR_GET_NAME, K.PR_GET_DUMPABLE, K.PR_CAPBSET_READ, K.PR_SET_TIMERSLACK,
    K.PR_SET_NO_NEW_PRIVS, K.PR_GET_NO_NEW_PRIVS, K.PR_SET_VMA, K.PR_SET_DUMPABLE, K.PR_SET_KEEPCAPS,
  ];
  const ioctls = [K.TCGETS, K.TIOCGWINSZ, K.FIONREAD, K.FIONBIO, K.FIONCLEX, K.FIOCLEX];
  // The second byte of a request is its family. Sockets (0x89) can name a process to signal. Files have flags that their
  // owner may set through any descriptor: 'f', 'X', 'v', and 0x94 of Btrfs.
  const ofDevices = when(1, [0x8900, 0x6600, 0x5800, 0x7600, 0x9400], REFUSE, ALLOW, 0xff00);
  return {
    // Without Landlock the process can replace any file, so guarding the attributes would gain nothing.
    ...Object.fromEntries(BROKERED.map((call) => [call, landlockAbi === 0 ? ALLOW : brokered])),
    connect: brokered,
    bind: brokered,
    ...(truncates ? {} : { truncate: ALLOW }),
    // Its own files need no other owner. As root, SQLite tries at every start of Deno, which would start the broker's Worker.
    ...(writesFolders ? {} : { chown: REFUSE, lchown: REFUSE, fchown: REFUSE, fchownat: REFUSE }),
    open: opening(1),
    openat: opening(2),
    // The flags of these two are in memory, which a filter cannot read.
    openat2: UNKNOWN,
    clone3: UNKNOWN,
    clone: when(0, [K.CLONE_THREAD], ALLOW, REFUSE, K.CLONE_THREAD),
    kill: itself,
    tkill: landlockAbi >= SINCE.scopes ? ALLOW : itself,
    tgkill: itself,
    rt_sigqueueinfo: itself,
    rt_tgsigqueueinfo: itself,
    prlimit64: itselfOrZero,
    sched_setaffinity: itselfOrZero,
    setpriority: when(0, [0], when(1, [0, pid], ALLOW, REFUSE), REFUSE),
    prctl: when(0, prctls, ALLOW, REFUSE),
    // The owner of a descriptor gets signals. A lease stalls others who open the file.
    fcntl: when(1, [K.F_SETOWN, K.F_SETOWN_EX, K.F_SETLEASE], REFUSE, ALLOW),
    ioctl: when(
      1,
      ioctls,
      ALLOW,
      hasDevices ? when(1, [K.TIOCSTI, K.TIOCLINUX, K.TIOCSETD], REFUSE, ofDevices) : REFUSE,
    ),
    // A pair of datagram sockets could send to any address.
    socketpair: when(0, [AF_UNIX], when(1, [SOCK_STREAM], ALLOW, REFUSE, 0xf), REFUSE),
    socket: hasAddresses
      ? when(0, [AF_INET, AF_INET6], when(1, [SOCK_STREAM], tcp, udp, 0xf), REFUSE)
      : REFUSE,
    // The broker listens when it binds.
    listen: hasAddresses && hasBroker ? returning(ACTION.ERRNO | 0) : REFUSE,
    setsockopt: when(1, [K.SOL_SOCKET, K.IPPROTO_TCP], when(2, [K.TCP_ULP], REFUSE, ALLOW), ofIp),
    getsockname: forNames,
    getpeername: forNames,
    recvfrom: withAddress,
    recvmsg: forNames,
    sendto: sending(3, withAddress),
    sendmsg: sending(2),
    sendmmsg: sending(3),
    getxattr: withFolders,
    lgetxattr: withFolders,
    listxattr: withFolders,
    llistxattr: withFolders,
    inotify_add_watch: withFolders,
  };
}

/** Chooses by the low 32 bits of an argument. The kernel reads no more than these of any argument that is judged here. */
function when(
  argument: number,
  values: readonly number[],
  then: Verdict,
  otherwise: Verdict,
  mask?: number,
): Verdict {
  return [
    [LOAD, 0, 0, 16 + 8 * argument],
    ...mask === undefined ? [] : [[AND, 0, 0, mask] as const],
    ...values.map((value, i): Instruction => [IF_EQUAL, values.length - 1 - i + otherwise.length, 0, value]),
    ...otherwise,
    ...then,
  ];
}
