/** The rules of borrowing, simulated from seeds against a model that knows only sets of paths. */
import assert from "node:assert/strict";
import { seeded } from "../../state/disk/random.ts";
import { type Access, type Borrow, BorrowTable, isBorrow, type Outcome, type Waiter } from "./rules.ts";

const PATHS = ["", "a", "a/x", "a/x/1", "a/y", "ab", "b", "b/x"];
/** Two names of one file. */
const LINKED = ["a/x/1", "b/x"];
const STORES = ["volume", "machine"];
const SEEDS = 150;
const FIRST_SEED = Number(Deno.env.get("LUX9_SEED") ?? 1);

interface Modelled {
  /** Every path that it is about, as `STORE PATH`. */
  readonly touched: ReadonlySet<string>;
}
type Lent = Borrow & Modelled;
interface Client extends Waiter<Lent> {
  readonly wants: Lent | Access & Modelled;
}

class World {
  readonly table = new BorrowTable<Lent, Client>();
  /** What the outcomes have told: each borrow with its caller's keys and its times. */
  readonly held = new Map<Lent, { keys: readonly string[]; sinceMs: number; renewedMs: number }>();
  readonly waiting = new Set<Client>();
  readonly counts = { admitted: 0, busy: 0, deadlock: 0, expired: 0, waited: 0 };
  nowMs = 0;
  #keys = 0;

  constructor(readonly random: (below: number) => number) {}

  pick<T>(all: readonly T[]): T {
    return all[this.random(all.length)];
  }

  step(): void {
    const choice = this.random(12);
    const borrow = this.pick([...this.held.keys()]);
    if (choice < 7) this.#arrive(choice < 3 ? this.#borrow() : this.#access(), borrow);
    else if (choice === 7 && borrow) {
      assert.ok(this.table.release(borrow));
      this.held.delete(borrow);
    } else if (choice === 8 && borrow) {
      assert.ok(this.table.renew(borrow, this.nowMs));
      this.held.get(borrow)!.renewedMs = this.nowMs;
    } else if (choice === 9 && this.waiting.size > 0) {
      const client = this.pick([...this.waiting]);
      assert.ok(this.table.leave(client) && this.waiting.delete(client));
    } else this.nowMs = Math.min(this.nowMs + this.random(30), this.table.dueMs);
    this.advance();
  }

  advance(): void {
    for (const outcome of this.table.advance(this.nowMs)) this.#check(outcome);
    assert.deepEqual(new Set(this.table.held), new Set(this.held.keys()));
    for (const borrow of this.held.keys()) {
      assert.ok(this.#endMs(borrow) > this.nowMs, "a borrow outlives its time");
    }
    for (const client of this.waiting) {
      assert.ok(client.untilMs > this.nowMs, "a wait outlives its time");
      assert.ok(this.#blockers(client).length > 0 || this.#isBehind(client), "it waits for nothing");
      assert.ok(!this.#isInCircle(client), "holders wait for each other");
    }
  }

  #arrive(wants: Client["wants"], under: Lent | undefined): void {
    const keys = under && this.random(2) === 0 ? [...this.held.get(under)!.keys, under.key] : [];
    const client = { wants, keys, untilMs: this.nowMs + this.pick([0, 40, 400]) };
    const outcome = this.table.enter(client, this.nowMs);
    this.waiting.add(client);
    if (outcome) this.#check(outcome);
    else this.counts.waited++;
  }

  #check(outcome: Outcome<Lent, Client>): void {
    this.counts[outcome.kind]++;
    if (outcome.kind === "expired") {
      assert.equal(this.#endMs(outcome.borrow), this.nowMs);
      this.held.delete(outcome.borrow);
      return;
    }
    const client = outcome.waiter;
    const isKept = this.#blockers(client).length > 0 || this.#isBehind(client);
    assert.equal(isKept, outcome.kind !== "admitted", `${outcome.kind} against the model`);
    if (outcome.kind === "busy") assert.equal(client.untilMs, this.nowMs);
    if (outcome.kind === "deadlock") assert.ok(this.#isInCircle(client), "refused without a circle");
    assert.ok(this.waiting.delete(client), "answered twice");
    if (outcome.kind === "admitted" && isBorrow(client.wants)) {
      this.held.set(client.wants, { keys: client.keys, sinceMs: this.nowMs, renewedMs: this.nowMs });
    }
  }

  #endMs(borrow: Lent): number {
    const { sinceMs, renewedMs } = this.held.get(borrow)!;
    return Math.min(sinceMs + borrow.lastsMsMax, renewedMs + borrow.ttlMs);
  }

  #blockers({ wants, keys }: Client): Lent[] {
    return [...this.held.keys()].filter((one) =>
      clash(one, wants) && (one.kind === "shared" || !keys.includes(one.key))
    );
  }

  #isBehind(client: Client): boolean {
    if (!isBorrow(client.wants) || [...this.held.keys()].some(({ key }) => client.keys.includes(key))) {
      return false;
    }
    const queue = [...this.waiting];
    return queue.slice(0, queue.indexOf(client)).some(({ wants }) =>
      isBorrow(wants) && clash(wants, client.wants)
    );
  }

  #isInCircle(client: Client, from = client, seen = new Set<Client>()): boolean {
    if (seen.has(from)) return false;
    seen.add(from);
    return this.#blockers(from).some(({ key }) =>
      client.keys.includes(key) ||
      [...this.waiting].some((next) => next.keys.includes(key) && this.#isInCircle(client, next, seen))
    );
  }

  #borrow(): Lent {
    const store = this.pick(STORES);
    const path = this.pick(PATHS);
    return {
      kind: this.pick(["shared", "exclusive"] as const),
      key: `key ${++this.#keys}`,
      roots: [{ store, names: namesOf(path) }],
      files: new Set(below(path).some((one) => LINKED.includes(one)) ? [1] : []),
      ttlMs: 50 + this.random(200),
      lastsMsMax: this.pick([100, Infinity]),
      touched: new Set(below(path).map((one) => `${store} ${one}`)),
    };
  }

  #access(): Access & Modelled {
    const store = this.pick(STORES);
    const kind = this.pick(["read", "write", "move"] as const);
    const paths = kind === "move" ? [this.pick(PATHS), this.pick(PATHS)] : [this.pick(PATHS)];
    const isLinked = kind !== "move" && LINKED.includes(paths[0]);
    const touched = kind === "move" ? paths.flatMap(below) : isLinked ? LINKED : paths;
    return {
      kind,
      linked: isLinked ? 1 : undefined,
      locations: paths.map((path) => ({ store, names: namesOf(path) })),
      touched: new Set(touched.map((one) => `${store} ${one}`)),
    };
  }
}

function clash(borrow: Lent, wants: Client["wants"]): boolean {
  const onlyRead = borrow.kind === "shared" && ["shared", "read"].includes(wants.kind);
  return !onlyRead && [...wants.touched].some((one) => borrow.touched.has(one));
}

function below(path: string): string[] {
  return PATHS.filter((one) => path === "" || `${one}/`.startsWith(`${path}/`));
}

function namesOf(path: string): string[] {
  return path.split("/").filter(Boolean);
}

Deno.test("BorrowTable: is safe, fair and free of deadlocks, and everything ends at its time", () => {
  const totals = new Map<string, number>();
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    const world = new World(seeded(seed).below);
    try {
      for (let step = 0; step < 200; step++) world.step();
      // Nobody renews any more.
      while (world.table.dueMs < Infinity) {
        world.nowMs = world.table.dueMs;
        world.advance();
      }
      assert.deepEqual([world.held.size, world.waiting.size], [0, 0]);
    } catch (cause) {
      throw new Error(`LUX9_SEED=${seed}`, { cause });
    }
    for (const [name, count] of Object.entries(world.counts)) {
      totals.set(name, count + (totals.get(name) ?? 0));
    }
  }
  for (const [name, count] of totals) assert.ok(count > SEEDS, `only ${count} cases of ${name}`);
});
