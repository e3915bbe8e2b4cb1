import { join } from "node:path";
import { type Random, randomFrom } from "../tree/testing/simulation.ts";
import type { SessionLimits } from "../sync/mod.ts";
import { type Log, Sessions } from "./sessions.ts";
import { type Part, ReadsOnDemand } from "./clients/reads_on_demand.ts";
import { copyTo, fastest, templates } from "./initial_volume.ts";
import type { ContentsChoice } from "../copies/exchange_messages.ts";
import type { Neglect, PowerLossCopy } from "./power_loss_copy.ts";
import { wrongBy } from "./stepping_clock.ts";
import { operate } from "./clients/client_operations.ts";
import { WrittenWords } from "./clients/written_words.ts";

/** Small limits, so that a session needs several windows, batches and messages. */
const LIMITS: Partial<SessionLimits>[] = [
  {},
  { fillBytes: 500, windowBytes: 1500, batchBytes: 800 },
  { fillBytes: 1, windowBytes: 1, batchBytes: 1 },
];

export interface WorldOptions {
  readonly copies: number;
  readonly onDemand?: readonly number[];
  readonly edits?: boolean;
  readonly log: Log;
  readonly neglects?: Neglect;
}

/** The replicas of one volume, and the random steps that happen to them. */
export class World {
  readonly copies: PowerLossCopy[] = [];
  readonly words = new WrittenWords();
  readonly meetings: Sessions;
  readonly reads: ReadsOnDemand;
  readonly log: Log;
  /** Whether the schedule has on-demand replicas. Which ones they are may change. */
  readonly isOnDemand: boolean;
  readonly #folder: string;
  readonly #edits: boolean;
  /** Network partitions: a replica reaches only those in its group. */
  #groups: number[];
  #steps = 0;

  private constructor({ copies: count, onDemand = [], edits = false, log }: WorldOptions) {
    this.#folder = Deno.makeTempDirSync({ prefix: "lux9-apart-", dir: fastest() });
    this.log = log;
    this.#edits = edits;
    this.isOnDemand = onDemand.length > 0;
    this.#groups = Array(count).fill(0);
    const { copies, isOnDemand } = this;
    this.meetings = new Sessions({
      copies,
      log,
      work: (number, random) => {
        const what = this.isOnDemand ? random(5) : 0;
        return what < 3
          ? this.#work(number, random)
          : what < 4
          ? this.#read(number, random)
          : this.#keepHouse(number, random);
      },
    });
    this.reads = new ReadsOnDemand({
      copies,
      log,
      isOnDemand,
      around: (number) => this.#around(number),
    });
  }

  static async open(options: WorldOptions): Promise<World> {
    const { copies, onDemand = [], neglects } = options;
    const { whole, onDemand: empty } = await templates();
    const world = new World(options);
    try {
      for (let number = 0; number < copies; number++) {
        const begun = onDemand.includes(number) ? empty : whole;
        world.copies.push(await copyTo(begun, join(world.#folder, String(number)), number, neglects));
      }
    } catch (thrown) {
      world.close();
      throw thrown;
    }
    return world;
  }

  get steps(): number {
    return this.#steps;
  }

  /** Heals all partitions. */
  join(): void {
    this.#groups.fill(0);
  }

  /** Restarts a replica that is still off, because it lost power again unnoticed while starting. */
  async start(number: number): Promise<void> {
    const copy = this.copies[number];
    if (!copy.disk.isOff) return;
    this.copies[number] = await copy.restart();
    this.words.lost(number, this.copies[number].last);
  }

  close(): void {
    for (const copy of this.copies) copy.abandon();
    Deno.removeSync(this.#folder, { recursive: true });
  }

  async step(random: Random): Promise<void> {
    this.#steps++;
    const number = random(this.copies.length);
    for (const copy of this.copies) copy.wiring.clock.step(random(3) === 0 ? 1 + random(100) : 1);
    const isArmed = random(10) === 0;
    // The replica crashes within this step, if the step makes that many calls.
    if (isArmed) this.copies[number].disk.callsLeft = random(random(2) ? 20 : 120);
    await this.#act(number, random);
    for (const [number, copy] of this.copies.entries()) {
      if (copy.disk.isOff) await this.#die(number, random);
      else copy.disk.callsLeft = Infinity;
    }
    // Last, so that it uses up no random numbers that decide the rest.
    if (random(8) === 0) this.#setClock(number, random);
  }

  /** Sets a replica's clock, correctly or not. */
  #setClock(number: number, random: Random): void {
    const { clock } = this.copies[number].wiring;
    clock.skewSec = random(3) === 0 ? 0 : wrongBy(random);
    this.log(`${number + 1}: date ${new Date(clock.time().sec * 1000).toISOString()}`);
  }

  async #act(number: number, random: Random): Promise<void> {
    if (this.isOnDemand && random(5) === 0) return await this.#read(number, random);
    switch (random(16)) {
      case 0:
      case 1:
      case 2:
      case 3:
      case 4:
      case 5:
      case 6:
        return await this.#work(number, random);
      case 7:
        return await this.#die(number, random);
      case 8:
        return await this.#keepHouse(number, random);
      case 9:
        return await this.meetings.repeat(random);
      case 10: {
        const groups = 1 + random(2);
        this.#groups = this.copies.map(() => random(groups));
        return this.log(`groups are ${this.#groups}`);
      }
      default:
        return await this.#meet(number, random);
    }
  }

  /** Runs `act`, and ignores an exception that a power loss caused. */
  async #powered(number: number, act: () => Promise<void> | void): Promise<void> {
    try {
      await act();
    } catch (thrown) {
      if (!this.copies[number].disk.isOff) throw thrown;
    }
  }

  #work(number: number, random: Random): Promise<void> {
    const copy = this.copies[number];
    const work = async () => {
      for (let times = 1 + random(3); times > 0; times--) {
        await copy.catchUp();
        const count = random(4) === 0 ? 2 + random(3) : 1;
        const used: string[] = [];
        const contents = this.reads.of(number, random);
        for (let i = 0; i < count; i++) {
          const first = copy.last + 1;
          const done = this.words.begin(number, first);
          const line = await operate({
            copy,
            random,
            used,
            done,
            isAlone: count === 1,
            contents,
            edits: this.#edits,
          });
          done.last = Math.max(copy.last, first);
          if (line) this.log(`${number + 1}${count > 1 ? "+" : ""}: ${line}`);
        }
        if (random(5) > 0) await copy.catchUp();
        else if (random(2)) await copy.sync();
      }
    };
    return this.#powered(number, () => copy.inTurn(work));
  }

  async #die(number: number, random: Random): Promise<void> {
    const copy = this.copies[number];
    const wasOff = copy.disk.isOff;
    const lossSeed = random(2) ? random(2 ** 31) : undefined;
    const callsLeft = random(6) === 0 ? random(40) : Infinity;
    this.copies[number] = await copy.restart(lossSeed, callsLeft);
    this.words.lost(number, this.copies[number].last);
    const how = lossSeed === undefined ? "is killed" : "loses power";
    this.log(`${number + 1} ${how}${wasOff ? " within that" : ""} and starts again`);
    const isChecked = random(8) === 0;
    if (!isChecked || this.copies[number].disk.isOff) return;
    this.copies[number].disk.callsLeft = Infinity;
    this.copies[number].check();
  }

  #keepHouse(number: number, random: Random): Promise<void> {
    const copy = this.copies[number];
    const keep = async () => {
      await copy.catchUp();
      if (random(3) === 0) {
        this.log(`${number + 1}: sync (the database)`);
        return copy.checkpoint();
      }
      this.log(`${number + 1}: volume gc`);
      copy.collect();
    };
    return this.#powered(number, () => copy.inTurn(keep));
  }

  async #meet(number: number, random: Random): Promise<void> {
    const others = this.#around(number);
    if (others.length === 0) return;
    const pairs = [[number, others[random(others.length)]]];
    // A second, simultaneous session of one of the two, with any peer.
    if (random(5) === 0) pairs.push([pairs[0][random(2)], others[random(others.length)]]);
    const meetings = pairs.filter(([a, b]) => a !== b).map((pair) => {
      const how = {
        cutAfter: random(2) ? random(25) : Infinity,
        isCareless: random(6) === 0,
        limits: LIMITS[random(LIMITS.length)],
        isBusy: random(4) === 0,
        contents: this.isOnDemand ? this.#choice(pair[0], random) : undefined,
      };
      return this.meetings.meet(pair, how, randomFrom(random(2 ** 31)));
    });
    await Promise.all(meetings);
  }

  /** Sometimes switches a replica between whole and on-demand. At least one replica always stays whole. */
  #choice(number: number, random: Random): ContentsChoice | undefined {
    if (random(6) > 0) return undefined;
    if (this.copies[number].contents === "on-demand") return "whole";
    const isOther = this.copies.some((copy, i) => i !== number && copy.contents === "whole");
    return isOther ? "on-demand" : undefined;
  }

  /** Reads random ranges of absent files on a replica, in the current tree or a snapshot. */
  async #read(number: number, random: Random): Promise<void> {
    const copy = this.copies[number];
    await this.#powered(number, async () => {
      const snapshots = copy.index.past.snapshots();
      const seq = snapshots.length > 0 && random(4) === 0
        ? snapshots[random(snapshots.length)].seq
        : undefined;
      const lacking = copy.entries(seq).filter(({ row }) => copy.lacking(row).length > 0);
      if (lacking.length === 0) return;
      const read = Array.from({ length: 1 + random(3) }, () => lacking[random(lacking.length)]);
      const parts = read.map(({ row }): Part => {
        const start = random(2) * random(row.size);
        const end = random(2) ? row.size : start + 1 + random(row.size - start);
        return { row, start, end, withLists: random(3) === 0 };
      });
      const here = await this.reads.bring(number, parts, random, async (numbers) => {
        const other = numbers[random(numbers.length)];
        await (random(3) === 0 ? this.#keepHouse(other, random) : this.#work(other, random));
      });
      this.log(`${number + 1}: cat ${read.map(({ path }) => path)}${here ? "" : " (and it does not come)"}`);
    });
  }

  /** The replicas that this one can reach. */
  #around(number: number): number[] {
    return [...this.copies.keys()].filter((other) =>
      other !== number && this.#groups[other] === this.#groups[number]
    );
  }
}
