/**
 * The launcher runs twice (docs/design/isolation.md#sandboxes). Outside, it makes a user namespace, mounts the trees there, and
 * becomes bubblewrap. Inside, it is bubblewrap's command, and becomes the program. So bubblewrap never gets the program's
 * environment or its terminal's signals.
 */
import { Buffer } from "node:buffer";
import { constants } from "node:os";
import { AT, c, F_SETFD, OPEN } from "../../os/libc/mod.ts";
import { addSending, CHANNEL, checked, Steps, words } from "../../lib/supervisor/confine/for_sandbox.ts";
import { CLONE_NEWUSER } from "./filter.ts";

/** The descriptors of both launchers. The program's three streams begin at `stdio`. */
export const FD = { stdio: 3, arguments: 6, filter: 7, launcher: 8, free: 9 } as const;
/** A tmpfs covers this folder in the outer namespace. Every machine has it, and bubblewrap needs nothing there. */
export const STAGE = "/sys";
/** The program's pid in the sandbox. The first process is bubblewrap's. */
export const PROGRAM_PID = 2;

const CLONE_NEWNS = 0x20000;
const MS_RDONLY = 1;
const MS_NOSUID_NODEV = 6;
const MS_NOEXEC = 8;
const MS_REMOUNT = 0x20;
const MS_BIND = 0x1000;
const MS_REC = 0x4000;
const O_WRONLY = 1;
const TIOCSCTTY = 0x540e;
const TIOCSPGRP = 0x5410;
const SIG_SETMASK = 2;
const SIGSET_BYTES = 8;
const X_OK = 1;
const POINTER_BYTES = 8;
/** The kernel refuses a script without `#!`. A shell runs it, as execvp(3) does. */
const BY_SHELL = ["sh", "-c", 'exec "$0" "$@"'];
const MAKE_NAMESPACE = "Make a user namespace";

/** Files and mounts below `STAGE`, by their names there. */
export interface Stage {
  /** The size of the tmpfs; by default half of the machine's memory. */
  readonly bytes?: number;
  readonly folders: readonly string[];
  readonly texts: Readonly<Record<string, string>>;
  /** Names of `texts`. The launcher sends a descriptor of each, for writing, in this order. */
  readonly updated: readonly string[];
  /** After those, it sends a descriptor of /dev/fuse for each, in this order. */
  readonly trees: readonly { name: string; isDirectory: boolean; readOnly: boolean }[];
}

/** The first steps outside. Each failure means that the machine forbids user namespaces. */
export function addNamespace(steps: Steps): void {
  steps.add(MAKE_NAMESPACE, "unshare", CLONE_NEWUSER | CLONE_NEWNS);
  const uid = Deno.uid();
  const gid = Deno.gid();
  const maps = { setgroups: "deny", uid_map: `${uid} ${uid} 1`, gid_map: `${gid} ${gid} 1` };
  for (const [file, text] of Object.entries(maps)) {
    addWriting(steps, MAKE_NAMESPACE, `/proc/self/${file}`, text);
  }
  if (uid === 0) addReadOnlyDevices(steps);
}

/** Root owns /dev/null, and needs no capability to change its mode. Devices work on a read-only mount. */
function addReadOnlyDevices(steps: Steps): void {
  const purpose = "Make /dev read-only";
  const statfs = new BigUint64Array(15);
  using opened = new DisposableStack();
  const fd = checked(c.open(Buffer.from("/dev\0"), OPEN.PATH | OPEN.CLOEXEC, 0), purpose);
  checked(c.fstatfs(opened.adopt(fd, c.close), statfs), purpose);
  // A user namespace may not clear these flags, so the remount repeats them. f_flags has the same bits as mount(2).
  const locked = Number(statfs[10]) & (MS_NOSUID_NODEV | MS_NOEXEC);
  steps.add(purpose, "mount", "/dev", "/dev", 0, MS_BIND | MS_REC, 0);
  steps.add(purpose, "mount", 0, "/dev", 0, MS_REMOUNT | MS_BIND | MS_RDONLY | locked, 0);
}

export function addStage(steps: Steps, { bytes, folders, texts, updated, trees }: Stage): void {
  const size = bytes === undefined ? "" : `,size=${bytes}`;
  steps.add(MAKE_NAMESPACE, "mount", "tmpfs", STAGE, "tmpfs", MS_NOSUID_NODEV, `mode=755${size}`);
  const addFolder = (name: string) =>
    steps.add("Make a folder", "mkdirat", AT.FDCWD, `${STAGE}/${name}`, 0o755);
  const addFile = (name: string, text: string) => addWriting(steps, "Make a file", `${STAGE}/${name}`, text);
  folders.forEach(addFolder);
  for (const [name, text] of Object.entries(texts)) addFile(name, text);
  for (const name of updated) {
    steps.add("Open a file", "openat", AT.FDCWD, `${STAGE}/${name}`, O_WRONLY, 0);
    addHandingOver(steps);
  }
  for (const { name, isDirectory, readOnly } of trees) {
    if (isDirectory) addFolder(name);
    else addFile(name, "");
    // The kernel takes only a descriptor that was opened in the mount's user namespace.
    const opening =
      "Open /dev/fuse, which a bind needs (modprobe fuse; a container needs --device /dev/fuse)";
    steps.add(opening, "openat", AT.FDCWD, "/dev/fuse", OPEN.RDWR, 0);
    const root = `rootmode=${isDirectory ? 40000 : 100000},user_id=${Deno.uid()},group_id=${Deno.gid()}`;
    const flags = MS_NOSUID_NODEV | (readOnly ? MS_RDONLY : 0);
    const options = `fd=${FD.free},${root},default_permissions`;
    steps.add("Mount a bind by FUSE", "mount", "lux9", `${STAGE}/${name}`, "fuse", flags, options);
    addHandingOver(steps);
  }
}

/**
 * Gives the terminal to bubblewrap's session, in which the program then runs like a shell's job. If the program led
 * the session, its exit would send SIGHUP to a background `tee` that still has output to write.
 */
export function addTerminal(steps: Steps): void {
  steps.add("Take the terminal", "ioctl", FD.stdio, TIOCSCTTY, 0);
}

/** The last step outside. */
export function addBubblewrap(steps: Steps, program: string): void {
  const argv = steps.placeAll(["bwrap", "--args", `${FD.arguments}`, `/proc/self/fd/${FD.launcher}`]);
  steps.add(`Run ${program}`, "execve", program, argv, steps.placeAll([]));
}

export interface Program {
  readonly command: readonly (string | Uint8Array)[];
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
  readonly umask?: number;
  readonly hasTerminal: boolean;
}

/** The steps inside. They send a pidfd of the sandbox's first process, one of the program, and the sandbox's /proc, and wait for a byte. */
export function programSteps({ command, env, cwd, hasTerminal, umask }: Program): Steps {
  const steps = new Steps();
  // Bubblewrap has closed the descriptors below `FD.free` that it has read. They are filled, so that the next one is known.
  for (const fd of [FD.arguments, FD.filter]) steps.add("Fill a descriptor", "dup3", 0, fd, 0);
  addClosing(steps, FD.free);
  for (const pid of [1, PROGRAM_PID]) {
    steps.add("Open a pidfd", "pidfd_open", pid, 0);
    addHandingOver(steps);
  }
  steps.add("Open /proc", "openat", AT.FDCWD, "/proc", OPEN.PATH, 0);
  addHandingOver(steps);
  steps.add("Wait for the parent", "read", CHANNEL, steps.place("."), 1);
  for (const fd of [0, 1, 2]) steps.add("Pass a standard stream", "dup3", FD.stdio + fd, fd, 0);
  addClosing(steps, FD.stdio);
  steps.add("Close the channel on exec", "fcntl", CHANNEL, F_SETFD, 1);
  if (umask !== undefined) steps.add("Set the umask", "umask", umask);
  if (hasTerminal) addForeground(steps);
  else steps.add("Start a session", "setsid");
  steps.add(`Cannot enter ${cwd} in the sandbox`, "chdir", cwd);

  const terminated = (...parts: (string | Uint8Array)[]) =>
    Buffer.concat([...parts, "\0"].map((part) => Buffer.from(part)));
  const shellArgv = steps.placeAll([...BY_SHELL, ...command].map((word) => terminated(word)));
  const argv = shellArgv + BY_SHELL.length * POINTER_BYTES;
  const envp = steps.placeAll(Object.entries(env).map(([name, value]) => `${name}=${value}`));
  const name = Buffer.from(command[0]).toString();
  const folders = name.includes("/") ? [] : env.PATH.split(":");
  for (const folder of folders) {
    steps.attempt("execve", terminated(folder || ".", "/", command[0]), argv, envp);
  }
  const purpose = `Cannot run ${name} in the sandbox`;
  if (folders.length === 0) {
    const path = terminated(command[0]);
    steps.attempt("execve", path, argv, envp);
    steps.add(purpose, "faccessat", AT.FDCWD, path, X_OK);
    steps.attempt("execve", "/bin/sh", shellArgv, envp);
  }
  // The empty path is ENOENT.
  steps.add(
    purpose,
    "execve",
    terminated(folders.length > 0 ? "" : command[0]),
    argv,
    envp,
  );
  return steps;
}

/** Puts the program into its own process group, which gets the terminal's input and signals. */
function addForeground(steps: Steps): void {
  const purpose = "Move to the terminal's foreground";
  const block = (mask: number) =>
    steps.add(purpose, "rt_sigprocmask", SIG_SETMASK, words(8, mask), 0, SIGSET_BYTES);
  steps.add(purpose, "setpgid", 0, 0);
  // The new group starts in the background, where SIGTTOU would stop it for changing the terminal.
  block(1 << constants.signals.SIGTTOU - 1);
  steps.add(purpose, "ioctl", 0, TIOCSPGRP, words(4, PROGRAM_PID));
  block(0);
}

function addWriting(steps: Steps, purpose: string, path: string, text: string): void {
  steps.add(purpose, "openat", AT.FDCWD, path, O_WRONLY | OPEN.CREAT, 0o644);
  steps.add(purpose, "write", FD.free, text, Buffer.byteLength(text));
  steps.add(purpose, "close", FD.free);
}

/** Sends the descriptor that the last step has opened, and closes it. */
function addHandingOver(steps: Steps): void {
  addSending(steps, FD.free);
  steps.add("Close a descriptor", "close", FD.free);
}

/** Closes the open descriptors from `first` up to the channel. */
function addClosing(steps: Steps, first: number): void {
  for (let fd = first; fd < CHANNEL; fd++) steps.attempt("close", fd);
}
