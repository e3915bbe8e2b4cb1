/** Three machines whose users work through rounds of faults. See README.md. */
import { setTimeout as sleep } from "node:timers/promises";
import { fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { SharedFolders } from "../folders/shared_folders.ts";
import { Random } from "../fuzz/random.ts";
import { run, which } from "../interop/command.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until, within } from "../support/slowness.ts";
import { checkConverged, probeEqual } from "./checks.ts";
import { Faults } from "./faults.ts";
import { Ledger } from "./ledger.ts";
import { Machine } from "./machine.ts";
import { Media } from "./media.ts";
import { Projects } from "./projects.ts";
import { Server } from "./server.ts";
import { type Round, User } from "./user.ts";
import { Vault } from "./vault.ts";
import { unpackRelease } from "../released/program.ts";
import { Archive } from "./archive.ts";
import { Bucket } from "./bucket.ts";

const COPIES = { alpha: "shares", beta: "whole", gamma: "on-demand" };
/** History is bounded, or an hour of it would fill the disks. */
const YAML = "retention: {bytesMax: 30000000}\n";
const DISK_MIB = 256;
/** Nobody resolves the conflicts of the plain folder, so it grows, and its volume too. */
const DISK_MIB_PER_MINUTE = 8;
/** A round is so many bursts of work and faults, each followed by a probe of `equal`. */
const BURSTS = 3;
const STRIKES = 4;
const STRIKE_GAP_MS_MAX = 2500;
const WORK_GAP_MS_MAX = 400;
const ROUND_MS = 15 * 60_000;
const LOG_LINES_SHOWN = 120;

export interface NemesisOptions {
  readonly seed: number;
  /** No round but the first begins after so long. */
  readonly minutes: number;
  /** Of each round; at least 2. */
  readonly bursts?: number;
  /** A folder that gets the log and the homes after a failure. */
  readonly keep?: string;
  /** The commit of a release that the last node runs. */
  readonly release?: string;
  readonly withThinFolders?: boolean;
}

export async function nemesisMissing(): Promise<string | undefined> {
  if (which("fallocate") === undefined) return "needs fallocate of the package util-linux";
  const lacking = ["git", "sqlite3"].find((program) => which(program) === undefined);
  if (lacking !== undefined) return `needs the package ${lacking}`;
  return fuseMissing() ?? await networkMissing();
}

/** Returns how often each thing happened. Throws at the first broken promise, with the events that led to it. */
export async function runNemesis(options: NemesisOptions): Promise<Record<string, number>> {
  const endMs = performance.now() + options.minutes * 60_000;
  await using lab = await Lab.start([]);
  await using cleanUp = new AsyncDisposableStack();
  const diskMib = Math.ceil(DISK_MIB + DISK_MIB_PER_MINUTE * options.minutes);
  const machines: Machine[] = [];
  for (const name of Object.keys(COPIES)) {
    const launcher = name === "gamma" && options.release
      ? await unpackRelease(options.release, lab.network.folder)
      : undefined;
    machines.push(cleanUp.use(await Machine.start(lab, name, YAML, diskMib, launcher)));
  }
  await formMesh(machines);
  const folders = await SharedFolders.start(machines, options.seed);
  const vault = cleanUp.use(
    await Vault.add(lab, machines.slice(0, 2), diskMib * (options.withThinFolders ? 2 : 1)),
  );
  const bucket = cleanUp.use(await Bucket.start(machines[0]));
  const nemesis = new Nemesis(
    lab,
    machines,
    await Server.add(machines[1]),
    folders,
    vault,
    bucket,
    options,
  );
  try {
    await cleanUp.use(nemesis.projects).begin();
    await nemesis.archive.begin();
    await nemesis.media?.begin();
    do {
      if (!await within(ROUND_MS, nemesis.playRound(options.bursts ?? BURSTS).then(() => true))) {
        throw new Error("A round hangs");
      }
    } while (performance.now() < endMs);
    for (const { node } of machines) await node.run("volume", "verify", "data");
    await machines[0].node.run("volume", "verify", "archive");
    return nemesis.counts();
  } catch (thrown) {
    throw new Error(await nemesis.report(thrown, options), { cause: thrown });
  }
}

async function formMesh(machines: readonly Machine[]): Promise<void> {
  const [{ node: first }, ...others] = machines;
  await first.run("mesh", "init", "lab", "--name", first.name);
  await first.run("share", "data");
  const invitation = (await first.run("invite", "--uses", `${others.length}`)).trim();
  for (const { node, name } of others) {
    await node.run("join", invitation, "--name", name);
    await until(`${name} hears of the volume`, async () => (await node.status()).volumes.length > 0, 30_000);
    await node.run("subscribe", "data", "--contents", COPIES[name as keyof typeof COPIES]);
  }
  await Promise.all(machines.map((machine) => machine.mount()));
}

class Nemesis {
  readonly projects: Projects;
  readonly archive: Archive;
  readonly media: Media | undefined;
  readonly #log: string[] = [];
  readonly #counts: Record<string, number> = {};
  readonly #rounds: Round[] = [];
  readonly #random: Random;
  readonly #faults: Faults;
  readonly #users: readonly User[];

  constructor(
    readonly lab: Lab,
    readonly machines: readonly Machine[],
    readonly server: Server,
    readonly folders: SharedFolders,
    readonly vault: Vault,
    readonly bucket: Bucket,
    { seed, withThinFolders }: NemesisOptions,
  ) {
    // One generator each, so that a seed gives each the same steps however they interleave.
    const random = this.#random = new Random(seed);
    this.#faults = new Faults(lab.network, machines, server, new Random(random.below(2 ** 31)));
    this.#users = machines.map((machine) =>
      new User(machine, new Random(random.below(2 ** 31)), (line) => this.#tell(line))
    );
    this.projects = new Projects(machines, vault, new Random(random.below(2 ** 31)), {
      tell: (line) => this.#tell(line),
      count: (name) => this.#count(name),
    });
    this.archive = new Archive(
      machines[0],
      bucket,
      vault,
      new Random(random.below(2 ** 31)),
      (name) => this.#count(name),
    );
    if (withThinFolders) {
      this.media = new Media(machines, vault, new Random(random.below(2 ** 31)), this.projects.diary);
    }
  }

  async playRound(bursts: number): Promise<void> {
    const round = { folder: `round-${this.#count("rounds")}`, ledger: new Ledger() };
    this.#rounds.push(round);
    await this.projects.beginRound();
    for (let burst = 1; burst <= bursts; burst++) {
      if (burst === bursts) this.projects.deletePhotos();
      await this.#burst(round);
      if (burst < bursts) await this.projects.probe();
      const machine = this.#random.pick(this.machines);
      const others = this.machines.filter((other) => other !== machine);
      const isShown = await probeEqual(machine, others, this.lab.network, round.ledger);
      this.#tell(`probe ${machine.name}: ${isShown ? "equal, so it was isolated" : "not equal"}`);
      if (isShown) this.#count("probes of equal");
    }
    await this.#faults.end();
    this.#tell("all faults have ended");
    // With logs and databases still open. The round before is checked again, now that its files are closed.
    const ms = await checkConverged(this.machines, this.#rounds.map(({ ledger }) => ledger));
    await this.server.check();
    await this.folders.check();
    await this.vault.check(this.#rounds.map(({ ledger }) => ledger));
    await this.projects.check();
    await this.archive.check();
    await this.media?.check();
    this.#mustHaveNoTrouble();
    console.log(`${round.folder}: equal ${(ms / 1000).toFixed(1)} s after the faults, nothing lost`);
    for (const machine of this.machines) await machine.call({ do: "close" });
    if (this.#rounds.length < 2) return;
    const path = this.#rounds.shift()!.folder;
    const { error } = await this.#random.pick(this.machines).call({ do: "remove", path });
    if (error !== undefined) {
      throw new Error(`${path} cannot be removed after the faults have ended: ${error}`);
    }
  }

  counts(): Record<string, number> {
    const sum = (count: (user: User) => number) => this.#users.reduce((all, user) => all + count(user), 0);
    return {
      ...this.#counts,
      "calls acknowledged": sum((user) => user.acknowledged),
      "writes to the server": this.server.acknowledged,
      "calls failed": sum((user) => user.failed),
    };
  }

  async report(thrown: unknown, { seed, keep }: NemesisOptions): Promise<string> {
    // The nodes may take long to tell their states.
    console.error(`Failed in round ${this.#counts.rounds ?? 0}: ${String(thrown).split("\n")[0]}`);
    const states: string[] = [];
    for (const { node, name, isUp, troubles } of this.machines) {
      states.push(`--- ${name}`, ...troubles);
      if (!isUp) continue;
      const errors = await within(10_000, node.node.errors().catch(() => [])) ?? [];
      for (const words of [["mesh", "status"], ["folder", "ls"], ["vault", "ls"]]) {
        states.push(await node.try(...words).then(({ out, err }) => out + err, String));
      }
      const reasons = errors.filter(({ code }) => code !== "ENOENT" && code !== "ENODATA").slice(-8);
      states.push(node.node.stderr.slice(-2000), ...reasons.map((line) => JSON.stringify(line)));
    }
    const verdict = `Seed ${seed}: ${thrown instanceof Error ? thrown.message : thrown}`;
    if (keep !== undefined) {
      await Deno.mkdir(keep, { recursive: true });
      await Deno.writeTextFile(`${keep}/log`, [...this.#log, ...states, verdict].join("\n"));
      for (const machine of this.machines) {
        await machine.stop("SIGKILL");
        await machine.freeDisk();
        await run("cp", ["-a", machine.node.home, keep]);
      }
    }
    return [...this.#log.slice(-LOG_LINES_SHOWN), ...states, verdict].join("\n");
  }

  /** Ends with all nodes running and all users at rest; partitions and full disks stay. */
  async #burst(round: Round): Promise<void> {
    let isOver = false;
    const working = Promise.allSettled(this.#users.map(async (user, i) => {
      while (!isOver) {
        await sleep(user.random.below(WORK_GAP_MS_MAX));
        this.#tell(`folder of ${this.folders.users[i].work()}`);
        await Promise.all([user.work(round), user.machine === this.server.machine && this.server.work()]);
      }
    }));
    const archiving = async () => {
      for (; !isOver; await sleep(WORK_GAP_MS_MAX)) this.#tell(`archive ${await this.archive.work()}`);
    };
    const reading = async () => {
      for (; !isOver; await sleep(WORK_GAP_MS_MAX)) await this.archive.readSnapshot();
    };
    const developing = Promise.allSettled([this.projects.work(), this.media?.work(), archiving(), reading()]);
    try {
      for (let strike = 0; strike < STRIKES; strike++) {
        await sleep(this.#random.below(STRIKE_GAP_MS_MAX));
        const [kind, line] = await this.#faults.strike();
        this.#count(kind);
        this.#tell(`FAULT ${line}`);
        this.#tell(`FAULT bucket ${this.bucket.strike(this.#random)}`);
        this.#mustHaveNoTrouble();
      }
      this.#tell(`FAULT vault ${await this.vault.strike(this.#random)}`);
      await this.#faults.startAll();
    } finally {
      isOver = true;
    }
    for (const result of [...await working, ...await developing]) {
      if (result.status === "rejected") throw result.reason;
    }
  }

  #mustHaveNoTrouble(): void {
    const [error] = this.machines.flatMap(({ troubles }) => troubles);
    if (error !== undefined) throw new Error(error);
  }

  #count(name: string): number {
    return this.#counts[name] = (this.#counts[name] ?? 0) + 1;
  }

  #tell(line: string): void {
    this.#log.push(`${new Date().toISOString().slice(11, 23)} ${line}`);
  }
}
