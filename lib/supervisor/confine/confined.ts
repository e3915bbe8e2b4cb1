import { Buffer } from "node:buffer";
import { resolve } from "node:path";
import { c, F_SETFD, OPEN } from "../../../os/libc/mod.ts";
import { Errno, errnoOf, exists, NineError, SpecificError } from "../../../os/mod.ts";
import { looksNamesUp } from "./address.ts";
import { runBroker } from "./broker/broker.ts";
import { addCapabilities, capabilitiesFor } from "./capabilities.ts";
import { checked } from "./descriptors.ts";
import { type Confinement, type Fences, fencesOf } from "./fences.ts";
import { checkGrants, checkRules } from "./grants.ts";
import { addLandlock, isLandlockTurnedOff, landlockAbi, type PathRule } from "./landlock.ts";
import { aboveChannel, addSending, Launch } from "./launch.ts";
import { CHANNEL, Steps, words } from "./launcher.ts";
import { Limiter, statusOf } from "./limiter.ts";
import { existingRules, pathRule } from "./paths.ts";
import { findProgram, RESOLVER_FILES, systemRules } from "./program.ts";
import { addProbes, rulesToProbe } from "./refused_paths.ts";
import { firstReplacedFile } from "./replaced_files.ts";
import type { Grants, Limits } from "./schema.ts";
import { ARGUMENT, seccompFilter } from "./seccomp.ts";
import { canBroker, FILTER_FLAG, hasFilterFlags, SECCOMP_SET_MODE_FILTER } from "./probes.ts";

export interface ConfinedOptions {
  readonly name: string;
  /** The program, by its path or its name in PATH, and its arguments. */
  readonly command: readonly string[];
  /** It gets these, and HOME, TMPDIR and PATH. */
  readonly env?: Readonly<Record<string, string>>;
  /** Descriptors of the node, by the number from 0 to 15 that they get. Of 0 to 2, a missing one is /dev/null. */
  readonly descriptors: Readonly<Record<number, number>>;
  /** Files and folders that it may read besides the program and the system's libraries. Missing ones are left out. */
  readonly code?: readonly string[];
  /** Its working directory, which it may write. Without one it works in `/`, and the node makes no calls for it. */
  readonly stateFolder?: string;
  /** Another folder or file of its own, which it may write. */
  readonly cacheFolder?: string;
  /** The node's home, which no grant may open. */
  readonly home: string;
  /** The node's names at the top of its home. If they are given, other folders there can be granted. */
  readonly ownNames?: readonly string[];
  readonly grants?: Grants;
  readonly limits?: Limits;
  /** The owner allows it to run on a kernel without Landlock, where only its other fences remain. */
  readonly withoutLandlock?: boolean;
  /** Uses no more of Landlock than an older kernel has. For tests. */
  readonly landlockAbiMax?: number;
}

export interface Confined {
  readonly pid: number;
  readonly fences: Fences;
  /** Why it ended, once nothing of it is left. */
  readonly exited: Promise<string>;
  /** The signal that killed it, or undefined if it exited by itself. */
  readonly killedBy: Promise<string | undefined>;
  signal(name: Deno.Signal): void;
  memory(): Promise<{ rssBytes: number } | undefined>;
  /** Only if it has the whole network, and so finds hosts by itself: a file of the resolver that has been replaced, and that it therefore cannot read. */
  readonly replacedFile?: () => Promise<string | undefined>;
}

/** All that is known of a process before it has a pid. */
interface Plan extends Confinement {
  readonly program: string;
  readonly env: Readonly<Record<string, string>>;
  readonly rules: readonly PathRule[];
  /** The launcher opens these once it is confined. */
  readonly probed: readonly PathRule[];
}

/** Resolves when the program runs. The descriptors are duplicated before this returns: the caller may close its own at once. */
export async function startConfined(options: ConfinedOptions): Promise<Confined> {
  using held = new DisposableStack();
  const opened = c.open(Buffer.from("/dev/null\0"), OPEN.RDWR | OPEN.CLOEXEC, 0);
  const nothing = held.adopt(checked(opened, "Open /dev/null"), c.close);
  const descriptors = new Map<number, number>();
  for (const [number, fd] of Object.entries({ 0: nothing, 1: nothing, 2: nothing, ...options.descriptors })) {
    if (Number(number) >= CHANNEL) {
      throw new NineError("EINVAL", `Descriptor ${number} is above ${CHANNEL - 1}`);
    }
    descriptors.set(Number(number), held.adopt(aboveChannel(fd), c.close));
  }
  const plan = await planOf(options);
  try {
    return await start(options, plan, descriptors);
  } catch (thrown) {
    // A process can be under one seccomp listener only, and some container managers have taken it.
    if (errnoOf(thrown) !== Errno.EBUSY) throw thrown;
    return await start(options, { ...plan, hasBroker: false }, descriptors);
  }
}

/** Why this machine can confine no process, if that is so. */
export function whyUnconfinable(landlockAbiMax = Infinity): string | undefined {
  if (Math.min(landlockAbi(), landlockAbiMax) === 0) return "this kernel has no Landlock";
  const SETTING = "/proc/sys/vm/memfd_noexec";
  if (exists(SETTING) && Deno.readTextFileSync(SETTING).trim() === "2") {
    return "sysctl vm.memfd_noexec=2 forbids the launcher";
  }
}

async function planOf(options: ConfinedOptions): Promise<Plan> {
  const { grants = {}, stateFolder } = options;
  const abi = Math.min(landlockAbi(), options.landlockAbiMax ?? Infinity);
  const hasBroker = stateFolder !== undefined && canBroker();
  if (!grants.unconfined) checkKernel(options, abi);
  const [program, system, granted, code, state, cache, home] = await Promise.all([
    findProgram(options.command[0]),
    systemRules(grants),
    checkGrants(grants, options.home, options.ownNames),
    existingRules((options.code ?? []).map((path) => resolve(path)), "read"),
    stateFolder === undefined ? undefined : pathRule(resolve(stateFolder), "write"),
    existingRules(options.cacheFolder === undefined ? [] : [resolve(options.cacheFolder)], "write"),
    Deno.realPath(options.home),
  ]);
  const own = [...program.rules, ...code, ...state ? [state] : [], ...cache];
  const [capabilities, probed] = await Promise.all([
    capabilitiesFor(granted, own),
    rulesToProbe([...own, ...granted]),
    grants.unconfined || checkRules([...own, ...granted], home),
  ]);
  // glibc needs options of a real UDP socket, so it is to ask by TCP. The broker answers for the name servers, and applies the search domains.
  const resolver = grants.connect?.length && !grants.network
    ? { RES_OPTIONS: "use-vc", LOCALDOMAIN: "." }
    : undefined;
  const folder = state?.path ?? "/";
  return {
    program: program.path,
    env: { HOME: folder, TMPDIR: folder, PATH: program.searchPath, ...resolver, ...options.env },
    rules: [...system, ...own, ...granted],
    probed,
    landlockAbi: abi,
    grants,
    capabilities,
    hasState: state !== undefined,
    hasBroker,
  };
}

/** Throws if the kernel lacks a fence that the owner has not waived, or cannot give the process its addresses. */
function checkKernel({ name, grants = {}, withoutLandlock }: ConfinedOptions, landlockAbi: number): void {
  if (hasAddresses(grants) && !canBroker()) {
    throw new SpecificError(
      "EOPNOTSUPP",
      `The server ${name} uses the network, and the node needs the seccomp notifications of Linux 5.9 to check its ` +
        "connections. This kernel lacks them: boot a newer one",
      "kernel-lacks-feature",
    );
  }
  if (landlockAbi === 0 && !withoutLandlock) {
    const remedy = isLandlockTurnedOff()
      ? "It is only turned off: boot with lsm= set to the list in /sys/kernel/security/lsm and landlock"
      : "No boot option turns it on: that needs Linux 5.13 or later, built with CONFIG_SECURITY_LANDLOCK";
    throw new SpecificError(
      "EOPNOTSUPP",
      `This kernel has no Landlock, so the server ${name} could use all your files. ${remedy}. ` +
        `Or, if you trust this server, add \`withoutLandlock: [${name}]\` to lux9.yaml and run lux9 apply`,
      "kernel-lacks-feature",
    );
  }
}

function hasAddresses({ connect, listen, network }: Grants): boolean {
  return Boolean(connect?.length || listen?.length || network);
}

function needsResolverFiles({ grants: { network = false, unconfined }, landlockAbi }: Plan): boolean {
  return network && !unconfined && landlockAbi > 0;
}

async function start(
  options: ConfinedOptions,
  plan: Plan,
  descriptors: ReadonlyMap<number, number>,
): Promise<Confined> {
  using launch = await Launch.start(descriptors);
  const { pid } = launch;
  const limiter = await Limiter.around(launch, options.name, options.limits ?? {});
  const exited = limiter.reasonOfEnd();
  try {
    const steps = new Steps();
    const free = [...Array(CHANNEL + 3).keys()].filter((fd) => fd !== CHANNEL && !descriptors.has(fd));
    await launch.addClosingInherited(steps);
    steps.add("Close the channel on exec", "fcntl", CHANNEL, F_SETFD, 1);
    const { stateFolder = "/" } = options;
    steps.add(`Enter ${stateFolder}`, "chdir", stateFolder);
    await limiter.addSteps(steps);
    if (!plan.grants.unconfined) addConfinement(steps, plan, launch, free);
    const envp = steps.placeAll(Object.entries(plan.env).map(([name, value]) => `${name}=${value}`));
    // By its whole path: Python finds its libraries by the first word.
    const argv = steps.placeAll([plan.program, ...options.command.slice(1)]);
    steps.add(`Run ${plan.program}`, "execve", plan.program, argv, envp);
    const listener = await launch.run(steps);
    if (listener !== undefined) {
      const writable = plan.rules.filter(({ use }) => use === "write").map(({ path }) => path);
      const { connect = [], listen = [], network = false } = plan.grants;
      runBroker(options.name, { listener, writable, connect, listen, network }).catch(() =>
        launch.signal("SIGKILL")
      );
    }
  } catch (thrown) {
    launch.signal("SIGKILL");
    await exited;
    throw thrown;
  }
  return {
    pid,
    fences: { landlockAbi: plan.landlockAbi, fences: { ...fencesOf(plan), ...limiter.fences } },
    exited,
    killedBy: launch.exited.then((end) => "signal" in end ? end.signal : undefined),
    signal: (name) => launch.signal(name),
    async memory() {
      const kib = (await statusOf(pid))("VmRSS");
      return kib === 0 ? undefined : { rssBytes: kib * 1024 };
    },
    replacedFile: needsResolverFiles(plan) ? () => firstReplacedFile(RESOLVER_FILES, plan.rules) : undefined,
  };
}

/** `free` are the launcher's free descriptors, the lowest first. */
function addConfinement(steps: Steps, plan: Plan, launch: Launch, free: readonly number[]): void {
  const { landlockAbi, grants, hasBroker } = plan;
  const hasFolders = Boolean(grants.read?.length || grants.write?.length);
  // For measuring its memory, and for noticing mounts in its folders.
  // If its cache is read-only or the disk is full, Deno transpiles on its main thread, and panics unless glibc finds
  // that thread's stack in `maps`.
  const files = ["statm", ...hasFolders ? ["mountinfo"] : [], "maps"];
  const ofItself = files.map((file): PathRule => {
    const path = launch.pin(file);
    return { named: path, path, isFolder: false, use: "read" };
  });
  steps.add("Forbid new privileges", "prctl", ARGUMENT.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  if (landlockAbi > 0) {
    addLandlock(steps, landlockAbi, [...plan.rules, ...ofItself], free);
    addProbes(steps, plan.probed, free);
  }
  addCapabilities(steps, plan.capabilities);
  const filter = seccompFilter({
    pid: launch.pid,
    landlockAbi,
    hasFolders,
    writesFolders: Boolean(grants.write?.length),
    hasDevices: Boolean(grants.devices?.length),
    hasAddresses: hasAddresses(grants),
    hasUdp: grants.network && hasBroker,
    hasNameSockets: looksNamesUp(grants) && hasBroker,
    hasBroker,
  });
  // With the second flag, a signal cannot make the server repeat a call that the broker has made.
  const killable = FILTER_FLAG.NEW_LISTENER | FILTER_FLAG.WAIT_KILLABLE_RECV;
  const listening = hasFilterFlags(killable) ? killable : FILTER_FLAG.NEW_LISTENER;
  const program = words(8, filter.length / 8, steps.place(filter));
  steps.add(
    "Install the seccomp filter",
    "seccomp",
    SECCOMP_SET_MODE_FILTER,
    hasBroker ? listening : 0,
    program,
  );
  // The listener is closed on exec, so the server cannot answer itself.
  if (hasBroker) addSending(steps, free[0]);
}
