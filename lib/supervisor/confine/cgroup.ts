/** Limits by cgroups of version 2: see the kernel's admin-guide/cgroup-v2. */
import { Buffer } from "node:buffer";
import { constants } from "node:os";
import { basename, dirname } from "node:path";
import { parseSize } from "../../amounts.ts";
import { c } from "../../../os/libc/mod.ts";
import type { Limits } from "./schema.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { pause } from "../../async/pause.ts";

const ROOT = "/sys/fs/cgroup";
/** A cgroup with controllers for its children may have no processes, so the node moves into this child. */
const LEAF = "node";
const CONTROLLERS = { memory: "memory", processes: "pids", cpu: "cpu" } as const;
const CPU_PERIOD_US = 100_000;
const KILL_ROUNDS_MAX = 20;
const KILL_ROUND_MS = 10;

let delegation: Promise<{ folder: string; controllers: string[] } | undefined> | undefined;

/** The cgroup of one process. */
export class Cgroup {
  /** The limits that it enforces. A controller may not have been delegated. */
  readonly enforced: readonly (keyof Limits)[];
  readonly #folder: string;

  /** Moves the process into a new cgroup. Undefined where none is delegated to the node. */
  static async around(pid: number, name: string, limits: Limits): Promise<Cgroup | undefined> {
    const delegated = await (delegation ??= takeDelegation().catch(() => undefined));
    const enforced = (Object.keys(CONTROLLERS) as (keyof Limits)[])
      .filter((limit) => limits[limit] !== undefined && delegated?.controllers.includes(CONTROLLERS[limit]));
    if (delegated === undefined || enforced.length === 0) return undefined;
    const folder = `${delegated.folder}/srv-${encodeURIComponent(name)}-${pid}`;
    await Deno.mkdir(folder);
    const cgroup = new Cgroup(folder, enforced);
    try {
      if (enforced.includes("memory")) {
        await write(`${folder}/memory.max`, parseSize(limits.memory!));
        // A kernel without swap accounting lacks the file.
        await write(`${folder}/memory.swap.max`, 0).catch(() => {});
      }
      if (enforced.includes("processes")) await write(`${folder}/pids.max`, limits.processes!);
      if (enforced.includes("cpu")) {
        await write(`${folder}/cpu.max`, `${limits.cpu! * CPU_PERIOD_US / 100} ${CPU_PERIOD_US}`);
      }
      await write(`${folder}/cgroup.procs`, pid);
    } catch (thrown) {
      await cgroup.remove();
      throw thrown;
    }
    return cgroup;
  }

  private constructor(folder: string, enforced: readonly (keyof Limits)[]) {
    this.#folder = folder;
    this.enforced = enforced;
  }

  /** The limit for which the kernel has killed the process or refused it a thread. */
  async limitReached(): Promise<"memory" | "processes" | undefined> {
    const read = (file: string) => Deno.readTextFile(`${this.#folder}/${file}`).catch(() => "");
    if (/^oom_kill [1-9]/m.test(await read("memory.events"))) return "memory";
    if (/^max [1-9]/m.test(await read("pids.events"))) return "processes";
  }

  /** Children of an unconfined server may still be in it. Then it stays until the node's next start. */
  async remove(): Promise<void> {
    await write(`${this.#folder}/cgroup.kill`, 1).catch(() => this.#killEach());
    await Deno.remove(this.#folder).catch(() => {});
  }

  /** Linux before 5.14 has no cgroup.kill. A process may fork between the listing and the signal, so this takes several rounds. */
  async #killEach(): Promise<void> {
    for (let round = 0; round < KILL_ROUNDS_MAX; round++) {
      const listed = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${this.#folder}/cgroup.procs`));
      // A process of another pid namespace is listed as 0.
      const pids = listed?.match(/^[1-9]\d*$/gm);
      if (!pids) return;
      for (const pid of pids) c.kill(Number(pid), constants.signals.SIGKILL);
      await pause(KILL_ROUND_MS);
    }
  }
}

async function takeDelegation(): Promise<{ folder: string; controllers: string[] } | undefined> {
  const own = /^0::(\/.*)$/m.exec(await Deno.readTextFile("/proc/self/cgroup"))?.[1];
  if (own === undefined) return undefined;
  const folder = ROOT + (basename(own) === LEAF ? dirname(own) : own);
  if (!isDelegated(folder)) return undefined;
  const available = (await Deno.readTextFile(`${folder}/cgroup.controllers`)).split(/\s/);
  const controllers = Object.values(CONTROLLERS).filter((controller) => available.includes(controller));
  await Deno.mkdir(`${folder}/${LEAF}`, { recursive: true });
  // The node's other processes move with it. One that is being started meanwhile may be missed once.
  for (let tries = 3;; tries--) {
    for (const pid of (await Deno.readTextFile(`${folder}/cgroup.procs`)).match(/\d+/g) ?? []) {
      await write(`${folder}/${LEAF}/cgroup.procs`, pid).catch(() => {});
    }
    try {
      await write(`${folder}/cgroup.subtree_control`, controllers.map((name) => `+${name}`).join(" "));
      break;
    } catch (thrown) {
      if (tries === 1) throw thrown;
    }
  }
  for await (const { name } of Deno.readDir(folder)) {
    // Left by a node that was killed.
    if (name.startsWith("srv-")) await Deno.remove(`${folder}/${name}`).catch(() => {});
  }
  return { folder, controllers };
}

/** Being able to write is not enough: root can write every cgroup, and a user those of the desktop. systemd marks delegated ones. */
function isDelegated(folder: string): boolean {
  const path = Buffer.from(`${folder}\0`);
  const value = Buffer.alloc(1);
  return Deno.env.get("LUX9_CGROUPS") === "1" ||
    ["user", "trusted"].some((space) =>
      c.getxattr(path, Buffer.from(`${space}.delegate\0`), value, 1) === 1 && value.toString() === "1"
    );
}

function write(file: string, value: string | number): Promise<void> {
  return Deno.writeTextFile(file, `${value}\n`, { create: false });
}
