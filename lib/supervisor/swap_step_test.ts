import assert from "node:assert/strict";
import { amount } from "../../tests/support/form.ts";
import { Random } from "../../tests/fuzz/random.ts";
import { type Event, INITIAL, step } from "./step.ts";
import {
  type SwapAction,
  swapDeadlineMs,
  type SwapEvent,
  type SwapJob,
  type SwapState,
  swapStep,
} from "./swap_step.ts";

const PROBATION_MS = 10_000;

interface Version {
  readonly id: string;
}

interface Process {
  readonly version: Version;
  /** The number of writes that it knows of. Undefined until it has opened its state. */
  writes?: number;
  isStopping?: boolean;
}

/** A server under `step` and `swapStep` together, with a client that writes. Its state is a count, in memory or on disk. */
class Simulation {
  nowMs = 0;
  child = INITIAL;
  swaps: SwapState<Version> = { current: { id: "first" } };
  recorded = this.swaps.current;
  /** The supervisor's instance. */
  serving: Process | undefined;
  prepared: Process | undefined;
  job: SwapJob | undefined;
  isHeld = false;
  saved: number | undefined;
  disk = 0;
  acknowledged = 0;
  unanswered = 0;
  readonly answers: (string | undefined)[] = [];
  readonly notes: string[] = [];
  #versions = 0;

  constructor(readonly keepsFiles: boolean) {}

  get isServing(): boolean {
    return this.child.phase.name === "running" && this.serving !== undefined && !this.serving.isStopping;
  }

  write(): void {
    if (!this.isServing || this.isHeld) return;
    assert.equal(this.serving!.writes, this.acknowledged, "no acknowledged write is lost");
    assert.equal(this.serving!.version, this.swaps.current, "only the current version serves");
    this.acknowledged = ++this.serving!.writes!;
    if (this.keepsFiles) this.disk = this.acknowledged;
  }

  swap(next = { id: `v${++this.#versions}` }, isApplied = false): void {
    if (this.swaps.swap) return;
    this.unanswered++;
    this.toSwaps({ kind: "swap", next, probationMs: PROBATION_MS, isApplied });
  }

  /** Whatever is under way succeeds. */
  advance(): void {
    const { job, serving } = this;
    if (this.child.phase.name === "stopping" && serving) return this.exit();
    if (this.child.phase.name === "starting") {
      this.#open(serving!, 0);
      // A start without a swap has only the state on disk.
      if (!this.keepsFiles) this.acknowledged = 0;
      this.toChild({ kind: "ready" });
      if (job === "restart") this.#done();
    } else if (job && job !== "restart") {
      if (job === "save") this.saved = serving!.writes;
      if (job === "stop") this.serving = undefined;
      if (job === "switch" || job === "return") this.#open(this.prepared!, this.saved!);
      this.#done();
    }
  }

  fail(): void {
    if (this.job && this.job !== "restart") this.toSwaps({ kind: "failed", reason: "broken" });
  }

  exit(): void {
    if (!this.serving || this.swaps.swap?.isOldGone) return;
    const wasAsked = this.serving.isStopping;
    this.serving = undefined;
    if (!wasAsked) this.toSwaps({ kind: "died", reason: "fault" });
    this.toChild({ kind: "exited", reason: "fault" });
  }

  command(kind: "start" | "stop" | "restart"): void {
    if (kind !== "start") this.toSwaps({ kind: "cancel", reason: kind });
    this.toChild({ kind });
  }

  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    for (let at; (at = Math.min(this.child.deadlineMs ?? Infinity, swapDeadlineMs(this.swaps))) <= endMs;) {
      this.nowMs = at;
      if (at === this.child.deadlineMs) this.toChild({ kind: "deadline" });
      else this.toSwaps({ kind: "deadline" });
    }
    this.nowMs = endMs;
  }

  toChild(event: Event): void {
    const [state, ...actions] = step(this.child, event, this.nowMs);
    this.child = state;
    for (const { kind } of actions) {
      if (kind === "spawn") {
        assert.equal(this.serving, undefined, "one instance at a time");
        this.serving = { version: this.job === "restart" ? this.swaps.swap!.next : this.swaps.current };
      } else if (kind !== "log") this.serving!.isStopping = true;
    }
  }

  toSwaps(event: SwapEvent<Version>): void {
    const before = this.swaps;
    const [state, ...actions] = swapStep(Object.freeze(before), event, this.nowMs);
    this.swaps = state;
    for (const action of actions) this.#do(action);
    if (state.current !== before.current && event.kind !== "done") {
      assert.equal(event.kind, "died");
      assert.ok(this.nowMs <= before.probation!.endMs, "only a death in probation falls back");
    }
    assert.equal(this.recorded, state.current, "a restarted node finds the current version");
    assert.equal(this.unanswered, Number(state.swap !== undefined), "every swap is answered once");
    if (!state.swap) assert.deepEqual([this.isHeld, this.prepared, this.job], [false, undefined, undefined]);
  }

  #done(): void {
    this.job = undefined;
    this.toSwaps({ kind: "done", isServing: this.isServing, keepsFiles: this.keepsFiles });
  }

  #open(process: Process, saved: number): void {
    const other = process === this.serving ? this.prepared : this.serving;
    if (this.keepsFiles) assert.equal(other?.writes, undefined, "one instance has the files open");
    process.writes = this.keepsFiles ? this.disk : saved;
  }

  #do(action: SwapAction): void {
    switch (action.kind) {
      case "run":
        return this.#run(action.job);
      case "abandon":
        if (this.job === "restart" && this.serving) this.toChild({ kind: "restart" });
        return this.job = this.prepared = undefined;
      case "promote":
        this.serving = this.prepared;
        return this.prepared = undefined;
      case "release":
        assert.ok(this.isHeld);
        this.isHeld = false;
        return;
      case "lose":
        this.serving = undefined;
        return this.toChild({ kind: "exited", reason: action.reason });
      case "record":
        this.recorded = this.swaps.current;
        return;
      case "answer":
        this.unanswered--;
        this.answers.push(action.failure);
        return;
      case "note":
        this.notes.push(action.step);
    }
  }

  #run(job: SwapJob): void {
    assert.equal(this.job, undefined, "one job at a time");
    this.job = job;
    if (job === "load") this.prepared = { version: this.swaps.swap!.next };
    else if (job === "hold") this.isHeld = true;
    else if (job === "restart") {
      this.prepared = undefined;
      this.toChild({ kind: "restart" });
    } else assert.ok(this.isHeld, `requests are held during ${job}`);
    if (job !== "return") return;
    this.serving = undefined;
    this.prepared = { version: this.swaps.current };
  }
}

function running(keepsFiles: boolean): Simulation {
  const server = new Simulation(keepsFiles);
  server.command("start");
  server.advance();
  return server;
}

function finish(server: Simulation): void {
  for (let i = 0; i < 10; i++) server.advance();
}

Deno.test("swapStep: with step, keeps its invariants in random histories, and recovers when the faults end", () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= amount(300, 20_000); seed++) {
    const random = new Random(seed);
    const server = running(seed % 2 === 0);
    try {
      for (let i = 0; i < 150; i++) {
        const weights = { advance: 20, write: 10, swap: 5, back: 1, fail: 2, exit: 2, command: 1, pass: 3 };
        const kind = random.weighted(weights);
        if (kind === "pass") server.pass(random.pick([1, 100, 6000, 40_000]));
        else if (kind === "command") server.command(random.pick(["start", "stop", "restart"] as const));
        else if (kind === "back") server.swap(server.swaps.previous, i % 2 === 0);
        else server[kind]();
      }
      server.command("restart");
      finish(server);
      server.swap();
      finish(server);
      server.pass(PROBATION_MS);
      server.write();
      assert.deepEqual(
        [server.isServing, server.answers.at(-1), server.notes.at(-1)],
        [true, undefined, "passed"],
      );
      assert.equal(swapDeadlineMs(server.swaps), Infinity, "a settled server needs no timer");
      for (const note of server.notes) seen.add(note);
    } catch (cause) {
      throw new Error(`Seed ${seed}: ${server.notes.slice(-8).join(" ")}`, { cause });
    }
  }
  assert.equal(seen.size, 11, "the histories reach every step");
});

Deno.test("swapStep: a failed switch leaves the old instance, or starts its version again if it had to stop", () => {
  for (const keepsFiles of [false, true]) {
    const server = running(keepsFiles);
    const old = server.serving;
    server.swap();
    while (server.job !== "switch") server.advance();
    server.fail();
    finish(server);
    const steps = keepsFiles ? "load hold save stop switch failed return" : "load hold save switch failed";
    assert.equal(server.notes.join(" "), steps);
    assert.deepEqual([server.answers, server.swaps.current.id], [["broken"], "first"]);
    assert.equal(server.serving === old, !keepsFiles);
    assert.equal(server.child.restarts, 0);
  }
});

Deno.test("swapStep: a death in probation brings both versions back, a later one does not", () => {
  const server = running(false);
  for (const ms of [PROBATION_MS, PROBATION_MS - 1]) {
    server.swap();
    finish(server);
    server.pass(ms);
    server.exit();
    server.pass(1000);
    finish(server);
    assert.deepEqual([server.serving!.version.id, server.swaps.previous!.id], ["v1", "first"]);
  }
});

/** Swaps for each version, a moment apart, and returns the versions that serve after each of three deaths. */
function afterDeaths(ids: string[], isApplied = false): string {
  const server = running(false);
  for (const id of ids) {
    server.swap({ id }, isApplied);
    finish(server);
    server.pass(100);
  }
  return [1, 2, 3].map(() => {
    server.exit();
    server.pass(1000);
    finish(server);
    return server.serving!.version.id;
  }).join(" ");
}

Deno.test("swapStep: a further swap does not end a probation", () => {
  assert.equal(afterDeaths(["a", "b"]), "a first first");
  assert.equal(afterDeaths(["a", "a"]), "first first first");
});

Deno.test("swapStep: a version whose configuration was undone does not come back", () => {
  assert.equal(afterDeaths(["a", "first"], true), "first first first");
});
