import { Buffer } from "node:buffer";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { parseSize } from "../../lib/amounts.ts";
import { within } from "../../lib/async/pause.ts";
import { c, MFD, OPEN, POLLIN, SEEK_SET } from "../../os/libc/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import {
  aboveChannel,
  checked,
  hasOpenat2,
  hasPidfd,
  Launch,
  launcherDescriptor,
  type Limits,
  readable,
  Steps,
} from "../../lib/supervisor/confine/for_sandbox.ts";
import { type Bind, checkBinds } from "./bind.ts";
import { findBubblewrap, withAdvice } from "./bubblewrap.ts";
import { sandboxFilter } from "./filter.ts";
import { furnish } from "./furnish.ts";
import { layoutArguments, type Mount } from "./layout.ts";
import { SandboxLimits } from "./limits.ts";
import { followResolverFile, RESOLVER_FILES } from "./resolver_files.ts";
import { ServedMount, type ServingOptions } from "./served_mount.ts";
import {
  addBubblewrap,
  addNamespace,
  addStage,
  addTerminal,
  FD,
  PROGRAM_PID,
  programSteps,
  STAGE,
} from "./steps.ts";
import { suspendMonitor } from "./suspend_monitor.ts";
import { watchStops } from "./watch_stops.ts";

export interface SandboxOptions extends ServingOptions {
  /** For its cgroup. */
  readonly name: string;
  /** The program is looked for in the sandbox's PATH. */
  readonly command: readonly (string | Uint8Array)[];
  /** It gets these, and defaults for PATH, USER, LOGNAME and HOME. HOME is an empty folder, unless a bind is there. */
  readonly env?: Readonly<Record<string, string>>;
  /** In the sandbox; by default the first bind that is a folder, else HOME. */
  readonly cwd?: string;
  /** Becomes a symlink to the working directory, if that place is free. */
  readonly cwdAlias?: string;
  /** How long background processes may go on after the command has ended. */
  readonly graceMs?: number;
  /** Default: this process's umask. */
  readonly umask?: number;
  readonly binds: readonly Bind[];
  /** An unpacked image, which is shown read-only instead of the machine's programs. */
  readonly image?: string;
  /** Folders of the machine that appear empty if a bind or the system contains them, such as the node's home. */
  readonly hidden?: readonly string[];
  /** Descriptors of this process. They are duplicated before `startSandbox` returns its promise. */
  readonly stdio: readonly [number, number, number];
  /** The standard input is the slave of a new terminal, and becomes the controlling one. */
  readonly hasTerminal?: boolean;
  /** It shares the machine's network. Otherwise it has only a loopback interface of its own. */
  readonly hasNetwork?: boolean;
  /** For all its processes together. */
  readonly limits?: Limits;
}

export interface Sandbox {
  /** Of bubblewrap, above all others. */
  readonly pid: number;
  /** False if the program could not be run. `exited` has the reason. */
  readonly hasStarted: boolean;
  /** Resolves when the command has ended, and no process or mount of the sandbox is left. Never rejects. */
  readonly exited: Promise<Ending>;
  /** Signals the command's process group. Once the command has ended, it kills the remaining processes. */
  signal(name: Deno.Signal): void;
  /** Kills every process, also one that waits for a silent tree. */
  kill(): void;
}

export interface Ending {
  /** As a shell has it: 128 plus the number of a signal, 127 for a missing program, 126 for one that cannot run. */
  readonly code: number;
  /** A sentence for the user, if the program did not start, reached a limit or left processes behind. */
  readonly reason?: string;
}

const NAMESPACES = ["user", "pid", "ipc", "uts", "cgroup-try"].map((kind) => `--unshare-${kind}`);
const NO_OPENAT2 =
  ". Recent builds of bubblewrap need the system call openat2 of Linux 5.6, which is missing or refused here";
const GRACE_MS = 5000;
const LEFT_BEHIND = "The command has ended, and its background processes were killed before they finished. " +
  "Their output may be incomplete: make the command wait for them";
const EMPTY = "empty";
/** A process outside can keep a mount, by a descriptor that it was sent. */
const UNMOUNT_MS_MAX = 5000;

/** Resolves when the command runs, or has failed to. Throws if no sandbox can be made. It dies with the calling thread. */
export async function startSandbox(options: SandboxOptions): Promise<Sandbox> {
  using passed = new DisposableStack();
  const stdio = options.stdio.map((fd) => passed.adopt(aboveChannel(fd), c.close));
  const pass = (fd: number) => passed.adopt(aboveChannel(passed.adopt(fd, c.close)), c.close);
  const { command, binds, hasNetwork = false, hasTerminal = false, limits = {} } = options;
  checkBinds(binds);
  checkCommand(command);
  if (!hasPidfd()) {
    throw new NineError(
      "EOPNOTSUPP",
      "A sandbox needs Linux 5.3 or later, for the system call pidfd_open. This kernel lacks it, or a container's " +
        "seccomp filter refuses it. To use the tree without a sandbox, run lux9 mount",
    );
  }
  const bubblewrap = findBubblewrap();
  const furnishing = await furnish(options.env ?? {}, binds.map(({ target }) => target), hasNetwork);

  using unlessStarted = new DisposableStack();
  const served = binds.map(({ source }) =>
    typeof source === "string" ? source : new ServedMount(source, options)
  );
  const trees = served.filter((one) => typeof one !== "string");
  unlessStarted.defer(() => trees.forEach((tree) => tree.abandon()));
  const mounts = await Promise.all(binds.map((bind, i) => mountOf(bind, served[i], `${STAGE}/tree${i}`)));
  const cwd = options.cwd ?? mounts.find(({ isDirectory }) => isDirectory)?.target ?? furnishing.env.HOME;
  const inside = programSteps({
    command,
    env: { ...furnishing.env, PWD: cwd },
    cwd,
    hasTerminal,
    umask: options.umask,
  });
  const layout = await layoutArguments({
    image: options.image && await Deno.realPath(options.image),
    mounts: [...furnishing.mounts, ...mounts],
    hidden: await Promise.all((options.hidden ?? []).map((path) => Deno.realPath(path).catch(() => "-"))),
    empty: `${STAGE}/${EMPTY}`,
    alias: options.cwdAlias === undefined
      ? undefined
      : { path: options.cwdAlias, target: cwd, scratch: furnishing.mounts },
  });
  const args = [
    ...NAMESPACES,
    ...hasNetwork ? [] : ["--unshare-net"],
    "--die-with-parent",
    "--cap-drop",
    "ALL",
    "--seccomp",
    `${FD.filter}`,
    "--chdir",
    "/",
    ...layout,
  ];

  const nothing = pass(
    checked(c.open(Buffer.from("/dev/null\0"), OPEN.RDWR | OPEN.CLOEXEC, 0), "Open /dev/null"),
  );
  const complaints = pass(memoryFile(new Uint8Array()));
  using launch = await Launch.start(
    new Map([
      // Bubblewrap shows the terminal of its output as /dev/console, so that ttyname(3) finds it.
      ...[nothing, hasTerminal && isatty(stdio[0]) ? stdio[0] : nothing, complaints, ...stdio].entries(),
      [FD.arguments, pass(memoryFile(Buffer.from(`${args.join("\0")}\0`)))],
      [FD.filter, pass(memoryFile(sandboxFilter()))],
      [FD.launcher, launcherDescriptor()],
    ]),
    true,
  );
  unlessStarted.defer(() => launch.signal("SIGKILL"));
  const limiter = await SandboxLimits.around(launch.pid, options.name, limits);
  unlessStarted.defer(() => void launch.exited.then(() => limiter.end()));
  const outside = new Steps();
  await launch.addClosingInherited(outside);
  addNamespace(outside);
  const updated = hasNetwork ? RESOLVER_FILES : [];
  addStage(outside, {
    bytes: limits.memory === undefined ? undefined : parseSize(limits.memory),
    folders: [EMPTY, ...furnishing.folders],
    texts: furnishing.texts,
    updated,
    trees: mounts.filter(({ isOfMachine }) => !isOfMachine)
      .map((mount) => ({ ...mount, name: mount.source.slice(STAGE.length + 1) })),
  });
  await limiter.addSteps(outside);
  if (hasTerminal) addTerminal(outside);
  addBubblewrap(outside, bubblewrap);
  launch.send(outside);
  launch.send(inside);

  const receive = async (steps: Steps): Promise<number> => {
    const fd = await launch.next(steps).catch((thrown) => Promise.reject(withAdvice(thrown)));
    if (fd !== undefined) return fd;
    throw new NineError(
      "EIO",
      `The sandbox could not be made: ${textOf(complaints) || "bubblewrap was killed"}${
        hasOpenat2() ? "" : NO_OPENAT2
      }`,
    );
  };
  const ended = new AbortController();
  void launch.exited.then(() => ended.abort());
  for (const name of updated) {
    void followResolverFile({ name, fd: await receive(outside), text: furnishing.texts[name] }, ended.signal);
  }
  for (const tree of trees) tree.serve(await receive(outside));
  const held: number[] = [];
  unlessStarted.defer(() => held.forEach((fd) => c.close(fd)));
  for (const steps of [outside, inside, inside]) held.push(await receive(steps));
  await suspendMonitor(launch);
  launch.send({ bytes: Buffer.from(".") });
  const unstarted = await launch.next(inside).then(() => undefined, endingOf);
  unlessStarted.move();
  return running(launch, held, trees, limiter, unstarted, options);
}

function running(
  launch: Launch,
  held: readonly number[],
  trees: readonly ServedMount[],
  limiter: SandboxLimits,
  unstarted: Ending | undefined,
  { graceMs = GRACE_MS, hasTerminal }: SandboxOptions,
): Sandbox {
  const [first, program, proc] = held;
  let isOver = false;
  let endGrace: ((isEmpty: false) => void) | undefined;
  // The kernel kills all processes of a pid namespace with its first.
  const killAll = () => send("SIGKILL", first, 1);
  const kill = () => {
    if (isOver) return;
    endGrace?.(false);
    killAll();
    for (const tree of trees) tree.abandon();
  };
  limiter.watch(`/proc/self/fd/${proc}`, kill);
  const commandEnded = new AbortController();
  let isStoppedOnPurpose = false;
  if (hasTerminal) {
    // After Ctrl-Z, there is no shell above the command in which the user could type `fg`.
    void watchStops(`/proc/self/fd/${proc}/${PROGRAM_PID}`, commandEnded.signal, () => {
      if (!isStoppedOnPurpose) send("SIGCONT", program, -1);
    });
  }
  const exited = readable(program).then(async (): Promise<Ending> => {
    commandEnded.abort();
    // The first process exits when it has no child left.
    const emptied = readable(first).then(() => true);
    const interrupted = new Promise<false>((resolve) => endGrace = resolve);
    const isEmpty = await within(graceMs, Promise.race([emptied, interrupted]));
    launch.signal("SIGCONT");
    const end = await launch.exited;
    killAll();
    await emptied;
    isOver = true;
    const reason = await limiter.end() ?? (isEmpty ? undefined : LEFT_BEHIND);
    for (const fd of held) c.close(fd);
    await within(UNMOUNT_MS_MAX, Promise.all(trees.map(({ ended }) => ended)));
    for (const tree of trees) tree.abandon();
    const code = "code" in end ? end.code : 128 + numberOf(end.signal);
    return unstarted ?? (reason === undefined ? { code } : { code, reason });
  });
  return {
    pid: launch.pid,
    hasStarted: unstarted === undefined,
    exited,
    kill,
    signal(name): void {
      if (endGrace) return endGrace(false);
      if (name === "SIGSTOP" || name === "SIGCONT") isStoppedOnPurpose = name === "SIGSTOP";
      send(name, program, -1);
    },
  };
}

/** Signals the process of a pidfd, or with the sign -1 its group. Does nothing once it is gone. */
function send(signal: Deno.Signal, pidfd: number, sign: 1 | -1): void {
  // Before Linux 5.5, fdinfo still shows the pid of a process that has ended, although another may have it by now.
  if (c.poll(Int32Array.of(pidfd, POLLIN), 1, 0) > 0) return;
  const pid = Number(/^Pid:\s+(\d+)/m.exec(Deno.readTextFileSync(`/proc/self/fdinfo/${pidfd}`))?.[1]);
  if (pid > 1) c.kill(sign * pid, numberOf(signal));
}

async function mountOf(bind: Bind, from: string | ServedMount, mountPoint: string): Promise<Mount> {
  const { target, readOnly = false } = bind;
  if (typeof from !== "string") {
    return { source: mountPoint, target, readOnly, isDirectory: await from.isDirectory() };
  }
  const source = await Deno.realPath(from);
  return { source, target, readOnly, isDirectory: (await Deno.stat(source)).isDirectory, isOfMachine: true };
}

function checkCommand(command: SandboxOptions["command"]): void {
  if (!command[0]?.length) throw new NineError("EINVAL", "The command is empty");
  if (command.some((word) => Buffer.from(word).includes(0))) {
    throw new NineError("EINVAL", "The command has a NUL");
  }
}

function endingOf(thrown: unknown): Ending {
  return { code: errnoOf(thrown) === Errno.ENOENT ? 127 : 126, reason: reasonOf(thrown) };
}

function numberOf(signal: string): number {
  return constants.signals[signal as keyof typeof constants.signals] ?? constants.signals.SIGKILL;
}

function memoryFile(bytes: Uint8Array<ArrayBuffer>): number {
  const fd = checked(c.memfd_create(Buffer.from("lux9-sandbox\0"), MFD.CLOEXEC), "Make a memfd");
  if (bytes.length > 0) c.write(fd, bytes, bytes.length);
  c.lseek(fd, 0, SEEK_SET);
  return fd;
}

function textOf(fd: number): string {
  const bytes = Buffer.alloc(2000);
  return bytes.toString("utf8", 0, Math.max(0, c.pread(fd, bytes, bytes.length, 0))).trim();
}
