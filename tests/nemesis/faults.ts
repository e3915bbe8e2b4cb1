/** The faults and commands that hit machines while their users work. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../fuzz/random.ts";
import type { Network } from "../mesh/network.ts";
import type { Machine } from "./machine.ts";
import type { Server } from "./server.ts";

const FAULTS = {
  kill: 3,
  killWorker: 4,
  killServer: 2,
  swapServer: 2,
  stop: 1,
  start: 6,
  fill: 3,
  free: 2,
  cut: 2,
  isolate: 1,
  heal: 4,
  readdress: 1,
  lose: 1,
  outage: 1,
  command: 4,
};
/** Done, failed, refused without --yes, no node, and a lock that was not had in time. */
const EXIT_CODES = [0, 1, 2, 3, 75];
const OUTAGE_MS = 45_000;
const LEFT_BYTES = [0, 100_000, 3 << 20, 20 << 20];

export type FaultKind = keyof typeof FAULTS;

export class Faults {
  #snapshots = new Set<Machine>();

  constructor(
    readonly network: Network,
    readonly machines: readonly Machine[],
    readonly server: Server,
    readonly random: Random,
  ) {}

  /** Strikes once. Returns the kind, and a line for the log. */
  async strike(): Promise<[FaultKind, string]> {
    const { network, machines, random } = this;
    const kind = random.weighted(FAULTS);
    const machine = kind.endsWith("Server") ? this.server.machine : random.pick(machines);
    const other = random.pick(machines.filter((each) => each !== machine));
    const leftBytes = random.pick(LEFT_BYTES);
    const words = this.#command(machine);
    const acts: Record<FaultKind, () => Promise<string | void>> = {
      kill: () => machine.stop("SIGKILL"),
      killWorker: () => machine.killWorker(),
      killServer: () => this.server.kill(),
      swapServer: () => this.server.startSwap(),
      stop: () => machine.stop("SIGTERM"),
      start: () => this.startAll().then(() => "and all others"),
      fill: () => machine.fillDisk(leftBytes).then(() => `but for ${leftBytes} bytes`),
      free: () => machine.freeDisk(),
      cut: () => network.cut([machine.name], [other.name]).then(() => `from ${other.name}`),
      isolate: () => network.isolate(machine.name),
      heal: () => network.heal().then(() => "and all others"),
      readdress: () => network.readdress(machine.name),
      lose: () => network.lose(machine.name, 0.02),
      outage: async () => {
        await network.isolate(machine.name);
        await sleep(OUTAGE_MS);
        await network.heal();
      },
      command: async () => {
        if (!machine.isUp) return "is down";
        // A command may fail, as on a full disk, but it has to end and to do no harm.
        const { code, err } = await machine.node.try(...words);
        if (!EXIT_CODES.includes(code)) {
          throw new Error(`${machine.name}: lux9 ${words.join(" ")} ended with ${code}: ${err}`);
        }
        return `lux9 ${words.join(" ")}: ${code} ${err.trim()}`;
      },
    };
    return [kind, `${kind} ${machine.name} ${await acts[kind]() ?? ""}`];
  }

  /** A node has to start whatever its disk is like. */
  async startAll(): Promise<void> {
    for (const machine of this.machines) await machine.start();
  }

  /** Ends all faults. A node that runs is not restarted. */
  async end(): Promise<void> {
    await this.network.heal();
    for (const machine of this.machines) await machine.freeDisk();
    await this.startAll();
  }

  #command(machine: Machine): string[] {
    const words = this.random.pick([
      ["snapshot"],
      ["volume", "gc", "data"],
      ["volume", "purge", "/data", "--yes"],
      ["du", "/data"],
      // Without --yes, so it has to refuse where it would remove the last contents.
      ["subscribe", "data", "--contents", machine === this.machines.at(-1) ? "on-demand" : "whole"],
      ["conflicts", "ls"],
      ["folder", "scan", machine.folder],
      ["mesh", "status"],
      ["lock", "--wait", "1s", "door", "--", "true"],
    ]);
    if (words[0] !== "snapshot") return words;
    const isThere = this.#snapshots.delete(machine);
    if (!isThere) this.#snapshots.add(machine);
    return ["snapshot", isThere ? "rm" : "create", "data", "kept"];
  }
}
