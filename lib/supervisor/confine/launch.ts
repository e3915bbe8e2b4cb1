import { Buffer } from "node:buffer";
import { constants } from "node:os";
import {
  c,
  errno,
  F_DUPFD_CLOEXEC,
  F_SETFL,
  failure,
  MSG_CMSG_CLOEXEC,
  MSG_DONTWAIT,
  MSG_NOSIGNAL,
  OPEN,
  SOCK_SEQPACKET,
} from "../../../os/libc/mod.ts";
import { Errno, ignoreErrno, NineError } from "../../../os/mod.ts";
import { checked, socketPair } from "./descriptors.ts";
import { readable } from "../../io/readable.ts";
import { CHANNEL, launcherFile, type Steps, words } from "./launcher.ts";
import { DESCRIPTOR_MAX, hasCloseRange } from "./probes.ts";
import { reap } from "./reap.ts";

const MFD_CLOEXEC = 0x01;
const MFD_EXEC = 0x10;
const F_SETOWN = 8;
const F_SETSIG = 10;
const O_ASYNC = 0o20000;
/** Of <spawn.h>. */
const SETSIGDEF = 0x04;
const SETSIGMASK = 0x08;
const SETSID = 0x80;
/** More than `posix_spawnattr_t` and `posix_spawn_file_actions_t` have. */
const OPAQUE_BYTES = 512;

/** A launcher that waits for its steps, and then the program that it becomes. */
export class Launch implements Disposable {
  readonly pid: number;
  /** How it ended, once it is reaped. */
  readonly exited: Promise<{ code: number } | { signal: string }>;
  readonly #channel: number;
  readonly #passed: ReadonlySet<number>;
  /** Closed when it is reaped. */
  readonly #held: number[];
  #isReaped = false;

  /**
   * The launcher gets `descriptors`, by their number there. All are above `CHANNEL` here: see `aboveChannel`.
   * With `isChildOfThisThread`, the spawn blocks for a moment, and a parent-death signal waits for this thread's end.
   */
  static async start(descriptors: ReadonlyMap<number, number>, isChildOfThisThread = false): Promise<Launch> {
    using opened = new DisposableStack();
    using always = new DisposableStack();
    const [channel, far] = socketPair(SOCK_SEQPACKET);
    opened.adopt(channel, c.close);
    always.adopt(far, c.close);
    const lifeline = new Int32Array(2);
    checked(c.pipe2(lifeline, OPEN.CLOEXEC), "Make a pipe");
    for (const fd of lifeline) opened.adopt(fd, c.close);

    const withChannel = new Map(descriptors).set(CHANNEL, always.adopt(aboveChannel(far), c.close));
    const pid = await spawn(withChannel, isChildOfThisThread);
    // When one end of this pipe closes, the kernel kills the process group. Only the node has the ends, so the process dies with the
    // node. A parent-death signal would fire when the spawning thread ends, and the process could undo it.
    for (const fd of lifeline) {
      c.fcntl(fd, F_SETOWN, -pid);
      c.fcntl(fd, F_SETSIG, constants.signals.SIGKILL);
      c.fcntl(fd, F_SETFL, O_ASYNC);
    }
    opened.move();
    return new Launch(pid, channel, new Set(descriptors.keys()), lifeline);
  }

  private constructor(pid: number, channel: number, passed: ReadonlySet<number>, lifeline: Int32Array) {
    this.pid = pid;
    this.#channel = channel;
    this.#passed = passed;
    this.#held = [...lifeline];
    this.exited = reap(pid).then((status) => {
      this.#isReaped = true;
      for (const fd of this.#held) c.close(fd);
      const signal = status & 0x7f;
      if (signal === 0) return { code: status >> 8 & 0xff };
      const name = Object.entries(constants.signals).find(([, number]) => number === signal)?.[0];
      return { signal: name ?? `signal ${signal}` };
    });
  }

  /** Resolves when the last step has replaced the launcher, with the descriptor that a step sent to `CHANNEL`. */
  async run(steps: Steps): Promise<number | undefined> {
    this.send(steps);
    const sent = await this.next(steps);
    try {
      if (sent !== undefined) await this.next(steps);
      return sent;
    } catch (thrown) {
      c.close(sent!);
      throw thrown;
    }
  }

  /** Each launcher that has the channel reads one list. */
  send({ bytes }: Pick<Steps, "bytes">): void {
    const sent = c.send(this.#channel, bytes, bytes.length, MSG_DONTWAIT | MSG_NOSIGNAL);
    // A step of an earlier list has failed, and the launcher has exited. `next` still reads its report, which has the cause.
    if (sent < 0 && (errno() === Errno.EPIPE || errno() === Errno.ECONNRESET)) return;
    checked(sent, "Instruct the launcher");
  }

  /** Adds steps that close all descriptors of the launcher, except for `CHANNEL` and those that `start` passed to it. */
  async addClosingInherited(steps: Steps): Promise<void> {
    for (let fd = 0; fd < CHANNEL; fd++) if (!this.#passed.has(fd)) steps.attempt("close", fd);
    if (hasCloseRange()) {
      return steps.add("Close inherited descriptors", "close_range", CHANNEL + 1, DESCRIPTOR_MAX, 0);
    }
    // The launcher opens nothing before it has its steps. But its exec may not have closed the descriptors with O_CLOEXEC yet.
    const folder = `/proc/${this.pid}/fdinfo`;
    for await (const { name } of Deno.readDir(folder)) {
      if (Number(name) <= CHANNEL) continue;
      const info = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${folder}/${name}`));
      const flags = info?.match(/^flags:\s+(\d+)/m)?.[1];
      if (flags !== undefined && !(parseInt(flags, 8) & OPEN.CLOEXEC)) steps.attempt("close", Number(name));
    }
  }

  /** The next descriptor that a step sends; undefined once the channel is closed. Throws the failure of a step. */
  async next(steps: Steps): Promise<number | undefined> {
    await readable(this.#channel);
    const { data, fd } = receive(this.#channel);
    if (fd !== undefined || data.length === 0) return fd;
    const { purpose, errno } = steps.failureIn(data);
    throw failure(errno, purpose);
  }

  /** The path of one of its files in /proc. The file is kept open: a Landlock rule names an inode, and /proc makes those anew. */
  pin(file: string): string {
    const path = `/proc/${this.pid}/${file}`;
    this.#held.push(checked(c.open(Buffer.from(`${path}\0`), OPEN.PATH | OPEN.CLOEXEC, 0), `Open ${path}`));
    return path;
  }

  /** Does nothing once the process is reaped, when another could have its pid. */
  signal(name: Deno.Signal): void {
    if (!this.#isReaped) c.kill(this.pid, constants.signals[name as keyof typeof constants.signals]);
  }

  /** Closes the channel. A launcher that has had no steps exits. */
  [Symbol.dispose](): void {
    c.close(this.#channel);
  }
}

/** A duplicate that no `dup2` of the spawn overwrites. */
export function aboveChannel(fd: number): number {
  return checked(c.fcntl(fd, F_DUPFD_CLOEXEC, CHANNEL + 1), `Duplicate descriptor ${fd}`);
}

/** A step that sends a descriptor of the launcher to the node. */
export function addSending(steps: Steps, fd: number): void {
  // struct cmsghdr with SOL_SOCKET and SCM_RIGHTS, then struct msghdr.
  const control = steps.place(Buffer.concat([words(8, 20), words(4, 1, 1, fd, 0)]));
  const iovec = steps.place(words(8, steps.place("."), 1));
  steps.add("Send a descriptor to the node", "sendmsg", CHANNEL, words(8, 0, 0, iovec, 1, control, 24, 0), 0);
}

function receive(channel: number): { data: Uint8Array; fd?: number } {
  // One buffer for the data, the control message, the iovec and the msghdr, so that all live as long as the call.
  const bytes = Buffer.from(new ArrayBuffer(112));
  const at = Number(Deno.UnsafePointer.value(Deno.UnsafePointer.of(bytes)));
  bytes.set(words(8, at, 16, 0, 0, at + 40, 1, at + 16, 24, 0), 40);
  const length = c.recvmsg(channel, bytes.subarray(56), MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  // The other end was closed with a list unread. The kernel says so once, ahead of the messages.
  if (length < 0 && errno() === Errno.ECONNRESET) return receive(channel);
  checked(length, "Read the launcher's report");
  if (length !== 1) return { data: bytes.subarray(0, length) };
  if (bytes.readUInt32LE(16) === 0) throw new NineError("EMFILE", "The node has too many open files");
  return { data: bytes.subarray(0, length), fd: bytes.readInt32LE(32) };
}

let launcher: number | undefined;

/** The launcher's executable file. It stays open. */
export function launcherDescriptor(): number {
  return launcher ??= makeLauncher();
}

function makeLauncher(): number {
  const name = Buffer.from("lux9-launcher\0");
  let fd = c.memfd_create(name, MFD_CLOEXEC | MFD_EXEC);
  // Linux before 6.3 does not know the flag.
  if (fd < 0 && errno() === Errno.EINVAL) fd = c.memfd_create(name, MFD_CLOEXEC);
  checked(fd, "Make an executable memfd, which sysctl vm.memfd_noexec=2 forbids");
  try {
    const file = launcherFile();
    checked(c.write(fd, file, file.length), "Write the launcher");
    return aboveChannel(fd);
  } finally {
    c.close(fd);
  }
}

/** In a session of its own, so that it has no terminal, and Ctrl-C reaches only the node. */
async function spawn(descriptors: ReadonlyMap<number, number>, isOnThisThread: boolean): Promise<number> {
  const path = Buffer.from(new ArrayBuffer(32));
  path.write(`/proc/self/fd/${launcherDescriptor()}`);
  const actions = new Uint8Array(OPAQUE_BYTES);
  const attributes = new Uint8Array(OPAQUE_BYTES);
  c.posix_spawn_file_actions_init(actions);
  try {
    for (const [there, here] of descriptors) {
      const number = c.posix_spawn_file_actions_adddup2(actions, here, there);
      if (number !== 0) throw failure(number, `Pass descriptor ${there}`);
    }
    c.posix_spawnattr_init(attributes);
    c.posix_spawnattr_setsigdefault(attributes, new BigInt64Array(16).fill(-1n));
    c.posix_spawnattr_setsigmask(attributes, new BigInt64Array(16));
    c.posix_spawnattr_setflags(attributes, SETSIGDEF | SETSIGMASK | SETSID);
    // The pid, then argv, whose NULL is also the empty environment.
    const memory = new BigUint64Array(new ArrayBuffer(24));
    memory[1] = Deno.UnsafePointer.value(Deno.UnsafePointer.of(path));
    const argv = memory.subarray(1);
    const envp = memory.subarray(2);
    const number = isOnThisThread
      ? c.posix_spawn(memory, path, Deno.UnsafePointer.of(actions), attributes, argv, envp)
      : await c.posix_spawnInThread(memory, path, actions, attributes, argv, envp);
    if (number !== 0) throw failure(number, "Start the launcher");
    return Number(memory[0]);
  } finally {
    c.posix_spawn_file_actions_destroy(actions);
  }
}
