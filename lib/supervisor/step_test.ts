import assert from "node:assert/strict";
import { amount } from "../../tests/support/form.ts";
import { Random } from "../../tests/fuzz/random.ts";
import { BACK_OFF, type Event, INITIAL, lastErrorOf, STABLE_MS, type State, step, STOP_MS } from "./step.ts";

/** One child on a simulated clock. It checks the invariants of `step` at every event. */
class Simulation {
  state: State = INITIAL;
  nowMs = 0;
  isAlive = false;
  isReady = false;
  /** The last signal that the instance got. */
  signal: "stop" | "kill" | undefined;
  /** The last of start, restart and stop was stop. */
  isStopped = false;
  readonly log: string[] = [];

  send(event: Event): void {
    const before = this.state;
    const logged = this.log.length;
    const isDeath = event.kind === "exited" && (event.reason !== undefined || this.signal !== undefined);
    if (event.kind === "exited") {
      this.isAlive = false;
      this.isReady = false;
      this.signal = undefined;
    }
    if (event.kind === "ready") this.isReady = true;
    if (["start", "restart", "stop"].includes(event.kind)) this.isStopped = event.kind === "stop";
    const [state, ...actions] = step(Object.freeze(before), event, this.nowMs);
    this.state = state;
    for (const action of actions) {
      if (action.kind === "log") this.log.push(action.text);
      else if (action.kind === "spawn") {
        assert.ok(!this.isAlive, "one instance at a time");
        assert.ok(!this.isStopped, "nothing starts a stopped child but start and restart");
        this.isAlive = true;
      } else {
        assert.ok(this.isAlive, "only an instance gets signals");
        this.signal = action.kind;
      }
    }
    const { phase, deadlineMs, death } = state;
    assert.equal(this.isAlive, ["starting", "running", "stopping"].includes(phase.name));
    if (phase.name === "running") assert.ok(this.isReady);
    if (this.isStopped && !this.isAlive) assert.equal(phase.name, "stopped");
    assert.equal(death !== before.death, isDeath, "deaths, and nothing else, are remembered");
    if (!isDeath) return;
    assert.ok(this.log.length > logged, "a death is logged");
    if (this.isStopped || this.isAlive) return;
    assert.ok(before.failures > 0, "the first crash restarts at once");
    assert.ok(deadlineMs! <= this.nowMs + BACK_OFF.lastMs, "it never gives up");
  }

  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    while ((this.state.deadlineMs ?? Infinity) <= endMs) {
      this.nowMs = this.state.deadlineMs!;
      this.send({ kind: "deadline" });
    }
    this.nowMs = endMs;
  }
}

Deno.test("step: keeps its invariants in random histories, and recovers when the faults end", () => {
  for (let seed = 1; seed <= amount(300, 20_000); seed++) {
    const random = new Random(seed);
    const child = new Simulation();
    try {
      for (let i = 0; i < 100; i++) {
        const kind = random.weighted({
          need: 3,
          start: 1,
          stop: 1,
          restart: 1,
          kill: 2,
          ready: 6,
          crash: 5,
          exit: 2,
          pass: 6,
        });
        if (kind === "pass") child.pass(random.pick([1, 100, 1000, 10_000]));
        else if (kind !== "ready" && kind !== "crash" && kind !== "exit") child.send({ kind });
        else if (!child.isAlive || kind === "ready" && child.isReady) continue;
        else {
          child.send(
            kind === "ready" ? { kind } : { kind: "exited", reason: kind === "crash" ? "fault" : undefined },
          );
        }
      }
      if (child.signal) child.send({ kind: "exited" });
      child.send({ kind: child.isStopped ? "start" : "need" });
      child.pass(BACK_OFF.lastMs);
      if (!child.isReady) child.send({ kind: "ready" });
      child.pass(STABLE_MS);
      assert.deepEqual(
        [child.state.phase.name, child.state.failures, lastErrorOf(child.state)],
        ["running", 0, undefined],
      );
      assert.equal(child.state.deadlineMs, undefined, "a healthy child needs no timer");
    } catch (cause) {
      throw new Error(`Seed ${seed}: ${child.log.slice(-5).join(" | ")}`, { cause });
    }
  }
});

Deno.test("step: crashes in a row back off, and are trouble from the third on", () => {
  const child = new Simulation();
  child.send({ kind: "need" });
  const delays = Array.from({ length: 9 }, (_, i) => {
    child.send({ kind: "exited", reason: "fault" });
    assert.equal(lastErrorOf(child.state), i < 2 ? undefined : `has died ${i + 1} times in a row (fault)`);
    const delayMs = (child.state.deadlineMs ?? child.nowMs) - child.nowMs;
    child.pass(delayMs);
    return delayMs;
  });
  assert.deepEqual(delays, [0, 100, 200, 400, 800, 1600, 3200, 5000, 5000]);
  assert.equal(child.state.restarts, 9);
});

Deno.test("step: a stop and a start are no restart", () => {
  const child = new Simulation();
  for (const kind of ["need", "ready", "stop", "exited", "start"] as const) child.send({ kind });
  assert.deepEqual([child.isAlive, child.state.restarts], [true, 0]);
});

Deno.test("step: a child that ignores stop is killed, and one that outlives the kill is reported", () => {
  const child = new Simulation();
  child.send({ kind: "start" });
  child.send({ kind: "stop" });
  assert.equal(child.signal, "stop");
  child.pass(STOP_MS);
  assert.equal(child.signal, "kill");
  child.pass(STOP_MS);
  assert.equal(lastErrorOf(child.state), "was killed and does not end");
});

Deno.test("step: a death keeps the kind of its error, and the next one does not inherit it", () => {
  const [starting] = step(INITIAL, { kind: "start" }, 0);
  const [refused] = step(
    starting,
    { kind: "exited", reason: "refused", errorKind: "kernel-lacks-feature" },
    0,
  );
  assert.equal(refused.death?.errorKind, "kernel-lacks-feature");
  const [crashed] = step(refused, { kind: "exited", reason: "crashed" }, 0);
  assert.deepEqual([crashed.death?.reason, crashed.death?.errorKind], ["crashed", undefined]);
});
