/** Synced folders with git, SQLite, ignored names, held deletions and a vault. No claim of success is taken on trust. */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Tree } from "../../9p/mod.ts";
import { type FolderRow, foldersOf, orderFolder } from "../../services/jobs/folders/folder_files.ts";
import { Random } from "../fuzz/random.ts";
import { until } from "../support/slowness.ts";
import { mustBecomeNone, mustBeNone } from "./checks.ts";
import { Developer } from "./developer.ts";
import { Ledger, treeIn } from "./ledger.ts";
import type { Machine } from "./machine.ts";
import type { Vault } from "./vault.ts";

const VOLUME = "projects";
/** A WAL holds commits, so it has to travel in spite of its rule. */
const IGNORED = "*.o\ncache/\n*-wal\n*-shm\n";
/** Steps of each developer in a burst. With a bound, the photos stay more than a quarter of all files. */
const STEPS = 6;
const STEP_GAP_MS_MAX = 1500;
const PHOTOS_MIN = 80;

export interface Diary {
  tell(line: string): void;
  count(name: string): void;
}

export class Projects implements AsyncDisposable {
  readonly #developers: readonly Developer[];
  #shared = new Ledger();
  #photos = 0;
  /** The machine on which the photos were deleted. */
  #holder: Machine | undefined;

  constructor(
    readonly machines: readonly Machine[],
    readonly vault: Vault,
    readonly random: Random,
    readonly diary: Diary,
  ) {
    this.#developers = machines.map((machine) => new Developer(machine, new Random(random.below(2 ** 31))));
  }

  /** The first machine shares its folder, and feeds the vault. */
  async begin(): Promise<void> {
    const [first, ...others] = this.machines;
    writeFileSync(`${first.projects}/.lux9ignore`, IGNORED);
    mkdirSync(`${first.projects}/shared`);
    for (const developer of this.#developers) await developer.begin();
    await first.node.run("share", first.projects, "--sync", "--as", VOLUME);
    for (const { node, name, projects } of others) {
      await until(
        `${name} hears of ${VOLUME}`,
        async () => (await node.status()).volumes.some((one) => one.name === VOLUME),
        30_000,
      );
      await node.run("subscribe", VOLUME, "--sync", projects);
    }
    await this.vault.store(first, VOLUME);
  }

  /** Before the faults: removes the last round's shared database with its conflict files, and brings new photos. */
  async beginRound(): Promise<void> {
    const [{ projects }] = this.machines;
    for (const name of readdirSync(`${projects}/shared`)) rmSync(`${projects}/shared/${name}`);
    this.#shared = new Ledger();
    mkdirSync(`${projects}/photos`, { recursive: true });
    const wanted = PHOTOS_MIN + (treeIn(projects).size - this.#photos) / 2;
    while (this.#photos < wanted) {
      writeFileSync(`${projects}/photos/${++this.#photos}.jpg`, `${this.#photos}`);
    }
    await this.#converge();
  }

  async work(): Promise<void> {
    await Promise.all(this.#developers.map(async (developer) => {
      for (let step = 0; step < STEPS; step++) {
        await sleep(developer.random.below(STEP_GAP_MS_MAX));
        this.diary.tell(`project of ${await developer.work(this.#shared)}`);
      }
    }));
  }

  /** In one step, so that no part of the deletion is small enough to pass. */
  deletePhotos(): void {
    const { name, node: { home } } = this.#holder = this.random.pick(this.machines);
    renameSync(`${home}/projects/photos`, `${home}/trash`);
    rmSync(`${home}/trash`, { recursive: true });
    this.diary.tell(`FAULT ${this.#photos} photos deleted on ${name}`);
  }

  /** While users rest and faults last: a command may fail, but its success must be true. */
  async probe(): Promise<void> {
    const developer = this.random.pick(this.#developers);
    await this.#probeEqual(developer);
    await Promise.all([this.#probeScan(developer), this.#probeVault(this.#developers.slice(0, 1))]);
    await this.#probeEqual(developer);
  }

  /** With all faults ended, every command has to succeed, and all folders and the vault must have all work. */
  async check(): Promise<void> {
    await this.#endHold();
    await this.#converge();
    for (const { projects } of this.machines) {
      mustBeNone("All nodes show equal", [
        ...await this.#problemsIn(projects),
        ...this.#commonProblems(projects),
      ]);
    }
    // Right after more work, so that the command has to wait for the other nodes.
    for (const developer of this.#developers) {
      this.diary.tell(`project of ${await developer.work(this.#shared)}`);
    }
    if (!await this.#probeVault(this.#developers)) {
      throw new Error("vault sync fails after the faults have ended");
    }
    await this.#converge();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#developers.map((developer) => developer.close()));
  }

  async #probeScan(developer: Developer): Promise<void> {
    const { machine, machine: { node, name, projects } } = developer;
    if (!await this.#succeeds(machine, "folder", "scan", projects)) return;
    const files = `${projects}-volume`;
    await node.run("get", "-r", `/vol/${VOLUME}`, files);
    mustBeNone(`folder scan on ${name} succeeded, and its volume differs`, await developer.problemsIn(files));
    rmSync(files, { recursive: true });
    this.diary.count("scans checked");
  }

  async #probeEqual(developer: Developer): Promise<void> {
    const { machine } = developer;
    for (const name of await equalPeers(machine)) {
      const other = this.#developers.find((one) => one.machine.name === name)!;
      mustBeNone(`${machine.name} shows equal with ${name}, and their folders differ`, [
        ...await developer.problemsIn(other.machine.projects),
        ...await other.problemsIn(machine.projects),
      ]);
      this.diary.count("equal folders checked");
    }
  }

  async #probeVault(developers: readonly Developer[]): Promise<boolean> {
    if (!await this.#succeeds(this.machines[0], "vault", "sync", VOLUME, "--heal")) return false;
    await this.vault.restore(VOLUME, async (files) => {
      for (const developer of developers) {
        mustBeNone("vault sync succeeded, and a restore differs", await developer.problemsIn(files));
      }
    });
    this.diary.count("restores checked");
    return true;
  }

  /** The other nodes keep the photos, and go on getting databases and repositories that work. Then the user decides. */
  async #endHold(): Promise<void> {
    const holder = this.#holder!;
    const others = this.machines.filter((machine) => machine !== holder);
    await mustBecomeNone(`While ${holder.name} holds a deletion`, async () => {
      await this.#closeBlocking();
      const { state } = await rowOf(holder);
      if (state !== "held") return [`its folder is ${state}`];
      return (await Promise.all(
        others.map(({ projects }) => this.#problemsIn(projects, { withDiff: false })),
      )).flat();
    });
    for (const other of others) {
      mustBeNone(`${holder.name} holds a deletion`, [
        ...this.#photoProblems(other.projects),
        ...(await equalPeers(other)).includes(holder.name) ? [`${other.name} shows equal with it`] : [],
      ]);
    }
    const verb = this.random.pick(["confirm", "revert"]);
    await this.#succeeds(holder, "folder", verb, holder.projects);
    if (verb === "confirm") this.#photos = 0;
    this.diary.count("held deletions");
  }

  async #converge(): Promise<void> {
    await mustBecomeNone(`The folders of ${VOLUME} do not become equal`, async () => {
      await this.#closeBlocking();
      const problems: string[] = [];
      for (const machine of this.machines) {
        // Small deletions add up too.
        if ((await rowOf(machine)).state === "held") {
          await using tree = await Tree.dial(machine.node.node.socket);
          this.diary.tell(`${machine.name} confirms a deletion`);
          await orderFolder(tree, ["confirm", machine.projects]);
        }
        if ((await equalPeers(machine)).length < this.machines.length - 1) {
          problems.push(`${machine.name} is not equal`);
        }
      }
      return problems;
    });
  }

  /** After a crash the folder's index may lag, and an open database then has a conflict that waits for its close. */
  async #closeBlocking(): Promise<void> {
    for (const developer of this.#developers) {
      const { problems } = await rowOf(developer.machine);
      const problem = problems.first.find(({ path }) => path === `${developer.machine.name}/app.db`);
      if (problem === undefined) continue;
      this.diary.tell(`${problem.path} is closed: ${problem.reason}`);
      await developer.close();
    }
  }

  async #problemsIn(root: string, options?: { withDiff: boolean }): Promise<string[]> {
    return (await Promise.all(this.#developers.map((developer) => developer.problemsIn(root, options))))
      .flat();
  }

  #commonProblems(root: string): string[] {
    const tree = treeIn(`${root}/shared`);
    return [...this.#photoProblems(root), ...this.#shared.damage(tree), ...this.#shared.lost(tree).values()];
  }

  #photoProblems(root: string): string[] {
    const count = existsSync(`${root}/photos`) ? readdirSync(`${root}/photos`).length : 0;
    return count === this.#photos ? [] : [`${root} has ${count} photos, and should have ${this.#photos}`];
  }

  async #succeeds({ node, name }: Machine, ...words: string[]): Promise<boolean> {
    const { code, out, err } = await node.try(...words);
    const line = `${name}: lux9 ${words.join(" ")}: ${code} ${(out + err).trim()}`;
    if (code > 1) throw new Error(line);
    this.diary.tell(line);
    return code === 0;
  }
}

async function equalPeers({ node }: Machine): Promise<string[]> {
  const copies = (await node.status()).volumes.find(({ name }) => name === VOLUME)?.here?.copies ?? [];
  return copies.flatMap(({ node, state }) => state === "equal" ? [node] : []);
}

async function rowOf({ node, projects }: Machine): Promise<FolderRow> {
  await using tree = await Tree.dial(node.node.socket);
  return (await foldersOf(tree)).find(({ folder }) => folder === projects)!;
}
