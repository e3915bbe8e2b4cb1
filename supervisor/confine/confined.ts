import { Buffer } from "node:buffer";
import { c, F_SETFD, OPEN } from "../../os/libc/mod.ts";
import { NineError } from "../../os/mod.ts";
import { checked } from "./descriptors.ts";
import type { Fences } from "./fences.ts";
import { checkGrants } from "./grants.ts";
import { addLandlock, landlockAbi } from "./landlock.ts";
import { aboveChannel, Launch } from "./launch.ts";
import { CHANNEL, Steps, words } from "./launcher.ts";
import { existingRules, findProgram, pathRule } from "./program.ts";
import type { Grants, Limits } from "./schema.ts";
import { seccompFilter } from "./seccomp.ts";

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
  /** Its working directory, which it may write. */
  readonly stateFolder: string;
  /** The node's home, which no grant may open. */
  readonly home: string;
  readonly grants?: Grants;
  readonly limits?: Limits;
}

export interface Confined {
  readonly pid: number;
  readonly fences: Fences;
  /** Why it ended, once nothing of it is left. */
  readonly exited: Promise<string>;
  signal(name: Deno.Signal): void;
  memory(): Promise<{ rssBytes: number } | undefined>;
}

/** Resolves when the program runs. The descriptors are duplicated before this returns: the caller may close its own at once. */
export async function startConfined(options: ConfinedOptions): Promise<Confined> {
  using held = new DisposableStack();
  const nothing = held.adopt(
    checked(c.open(Buffer.from("/dev/null\0"), OPEN.RDWR | OPEN.CLOEXEC, 0), "Open /dev/null"),
    c.close,
  );
  const descriptors = new Map<number, number>();
  for (const [number, fd] of Object.entries({ 0: nothing, 1: nothing, 2: nothing, ...options.descriptors })) {
    if (!(Number(number) < CHANNEL)) {
      throw new NineError("EINVAL", `Descriptor ${number} is above ${CHANNEL - 1}`);
    }
    descriptors.set(Number(number), held.adopt(aboveChannel(fd), c.close));
  }
  const { command, grants = {}, stateFolder } = options;
  const abi = landlockAbi();
  const [program, granted, code, state] = await Promise.all([
    findProgram(command[0], Boolean(grants.connect?.length)),
    checkGrants(grants, options.home),
    existingRules(options.code ?? [], "read"),
    pathRule(stateFolder, "write"),
  ]);
  using launch = await Launch.start(descriptors);
  const { pid } = launch;
  const steps = new Steps();
  const free = [...Array(CHANNEL + 3).keys()].filter((fd) => fd !== CHANNEL && !descriptors.has(fd));
  for (const fd of free) {
    steps.add("Close inherited descriptors", "close_range", fd, fd > CHANNEL ? 0xffffffff : fd, 0);
  }
  steps.add("Close the channel on exec", "fcntl", CHANNEL, F_SETFD, 1);
  steps.add(`Enter ${stateFolder}`, "chdir", state.path);
  if (!grants.unconfined) {
    steps.add("Forbid new privileges", "prctl", 38, 1, 0, 0, 0);
    addLandlock(steps, abi, [...program.rules, ...code, state, ...granted], free);
    steps.add("Drop capabilities", "capset", words(4, 0x20080522, 0), words(4, 0, 0, 0, 0, 0, 0));
    const hasFolders = Boolean(grants.read?.length || grants.write?.length);
    const filter = seccompFilter({
      pid,
      landlockAbi: abi,
      hasFolders,
      hasDevices: Boolean(grants.devices?.length),
      hasAddresses: false,
      hasBroker: false,
    });
    steps.add(
      "Install the seccomp filter",
      "seccomp",
      1,
      0,
      words(8, filter.length / 8, steps.place(filter)),
    );
  }
  const env = { HOME: state.path, TMPDIR: state.path, PATH: program.searchPath, ...options.env };
  const envp = steps.placeAll(Object.entries(env).map(([name, value]) => `${name}=${value}`));
  steps.add(`Run ${program.path}`, "execve", program.path, steps.placeAll(command), envp);
  await launch.run(steps);
  return {
    pid,
    fences: { landlockAbi: abi, fences: {} },
    exited: launch.exited.then((end) =>
      "code" in end ? `exited with code ${end.code}` : `killed by ${end.signal}`
    ),
    signal: (name) => launch.signal(name),
    async memory() {
      const status = await Deno.readTextFile(`/proc/${pid}/status`).catch(() => "");
      const kib = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
      return kib === undefined ? undefined : { rssBytes: Number(kib) * 1024 };
    },
  };
}
