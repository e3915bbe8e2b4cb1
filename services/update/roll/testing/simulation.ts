/** A mesh that follows `nextStep` through crashes, partitions and stale views. It checks the invariants at each step. */
import assert from "node:assert/strict";
import { NineError } from "../../../../os/mod.ts";
import { seeded } from "../../../../state/disk/random.ts";
import { compareVersions, type Release } from "../../../../node/releases/manifest/mod.ts";
import {
  afterTrial,
  rollbackRefusal,
  type Trial,
  type TrialEnd,
  type VersionsState,
} from "../../../../node/releases/versions/state.ts";
import { type Command, nextOrder } from "../next_order.ts";
import { nextStep, type View } from "../next_step.ts";
import { progressOf } from "../progress.ts";
import { failuresIn, NO_ORDER, NO_TURN, orderOfTrial, type Shared } from "../shared.ts";

const FIRST = "1.0.0";
const LAST = "9.0.0";
const FAULTY_STEPS = 1500;
const CALM_STEPS_MAX = 20_000;
const TURN_STEPS_MAX = 300;

interface Node {
  readonly name: string;
  readonly isVoter: boolean;
  readonly channel: "latest" | "manual";
  state: VersionsState;
  isUp: boolean;
  isCut: boolean;
  /** The final state as it last heard it. */
  seen: Shared;
  holderSince: { id?: string; step: number };
  fetched?: string;
  /** The version that has loaded beside the running one. */
  loaded?: string;
}

/** Returns how often each thing happened. Throws for a broken invariant, or a roll that does not end once the faults have. */
export function simulate(seed: number, decide = nextStep): Record<string, number> {
  const random = seeded(seed);
  const pick = <T>(all: readonly T[]) => all[random.below(all.length)];
  const [size, voterCount] = pick([[1, 1], [3, 2], [3, 3], [5, 3], [5, 5], [7, 4]]);
  const quorum = [0, 1, 2, 2, 3, 4][voterCount];
  let final: Shared = { order: NO_ORDER, turn: NO_TURN, reports: new Map() };
  const nodes = Array.from({ length: size }, (_, at): Node => ({
    name: `n${at}`,
    isVoter: at < voterCount,
    channel: pick(["latest", "manual"] as const),
    state: {},
    isUp: true,
    isCut: false,
    seen: final,
    holderSince: { step: 0 },
  }));
  const releases: Release[] = [];
  const bad = new Set<string>();
  const counts: Record<string, number> = {};
  const count = (what: string) => counts[what] = (counts[what] ?? 0) + 1;
  let now = 0;

  const versionOf = ({ state }: Node) => state.current?.version ?? FIRST;
  /** A version on trial may be unable to vote. */
  const isThere = (node: Node) => node.isUp && !node.isCut && !node.state.trial;
  const votersThere = () => nodes.filter((node) => node.isVoter && isThere(node)).length;
  const canWrite = (node: Node) => isThere(node) && votersThere() >= quorum;
  const voters = () =>
    nodes.filter((one) => one.isVoter).map((one) => ({ name: one.name, isReached: isThere(one) }));

  function viewOf(node: Node): View {
    const { name, state, seen } = node;
    if (node.holderSince.id !== seen.turn.holder?.id) {
      node.holderSince = { id: seen.turn.holder?.id, step: now };
    }
    const noWayBack = rollbackRefusal(state);
    return {
      ...seen,
      voters: voters(),
      quorum,
      releases,
      members: new Set(nodes.map((one) => one.name)),
      turnAgeMs: now - node.holderSince.step,
      nowMs: random.below(2 ** 40),
      random: `${now}`,
      self: {
        name,
        version: versionOf(node),
        arch: "x86_64",
        channel: node.channel,
        mayWrite: true,
        noWayBack,
        previous: noWayBack ? undefined : state.previous?.version,
        last: state.last,
        fetched: node.fetched,
        turnMsMax: TURN_STEPS_MAX,
      },
    };
  }

  function endTrial(node: Node, end: TrialEnd): void {
    node.state = afterTrial(node.state, node.state.trial!, end, "");
    node.fetched = undefined;
    count(end.kind);
  }

  function act(node: Node): void {
    const { trial } = node.state;
    if (trial) {
      return endTrial(
        node,
        bad.has(trial.version) ? { kind: "failed", reason: "bad" } : { kind: "confirmed" },
      );
    }
    const { loaded } = node;
    node.loaded = undefined;
    if (loaded && !canWrite(node)) return;
    if (loaded || !node.isCut && random.chance(0.5)) node.seen = final;
    const step = decide(viewOf(node));
    if (step.kind === "fetch") node.fetched = step.release.version;
    else if (step.kind === "try" && step.version !== loaded) node.loaded = step.version;
    else if (step.kind === "try") beginTrial(node, step);
    else if (step.kind !== "wait" && canWrite(node)) {
      if (step.kind === "report") {
        if (node.seen.reports.get(node.name) !== final.reports.get(node.name)) return;
        final = { ...final, reports: new Map(final.reports).set(node.name, step.report!) };
      } else if (node.seen.turn === final.turn) {
        if (step.turn.lost.length > final.turn.lost.length) count("lost");
        final = { ...final, turn: step.turn };
      } else count("raced");
    }
  }

  function beginTrial(
    node: Node,
    { id, version, isRollback }: Pick<Trial, "id" | "version" | "isRollback">,
  ): void {
    const { goal, isPaused, skipped, id: order } = final.order;
    const isOrdered = goal?.kind === "roll" && goal.version === version;
    assert.ok(!nodes.some((one) => one.isUp && one.state.trial), "one node at a time");
    assert.equal(final.turn.holder?.node, node.name, "only the holder restarts");
    assert.ok(!node.isVoter || voterCount < 3 || votersThere() > quorum, "the quorum stays");
    assert.ok(!isPaused, "a pause holds");
    assert.equal(compareVersions(version, versionOf(node)) < 0, isRollback, "only a rollback goes back");
    if (!isRollback) {
      assert.ok(!skipped.includes(version), "an aborted version is not taken");
      const failures = failuresIn(final).filter((one) => one.version === version);
      assert.ok(failures.every((one) => isOrdered && one.order !== order), "a failure stops the version");
      const hasFailed = ({ state: { last } }: Node) =>
        last?.kind === "failed" && last.version === version && orderOfTrial(last.id) === order;
      assert.ok(!nodes.some(hasFailed), "a bad version is tried on one node");
      const canary = isOrdered && nodes.find(({ name }) => name === goal.canary);
      assert.ok(
        !canary || canary === node || compareVersions(versionOf(canary), version) >= 0,
        "the canary is first",
      );
    }
    const from = { version: versionOf(node), storageFormat: 7 };
    const trial = { id, version, isRollback, from, storageFormat: 7, timeoutMs: 1, hadPeers: true };
    node.state = { ...node.state, trial };
    count(isRollback ? "rollback" : "trial");
  }

  function order(command: Command): void {
    try {
      const view = {
        ...final,
        voters: voters(),
        quorum,
        releases,
        present: new Set<string>(),
        newId: `o${now}`,
      };
      if (votersThere() >= quorum) final = { ...final, order: nextOrder(command, view) };
    } catch (thrown) {
      if (!(thrown instanceof NineError)) throw thrown;
    }
  }

  function publish(version: string): void {
    releases.push({ version, arch: "x86_64", storageFormat: 7, digest: "", bytes: 0, publishedMs: 0 });
  }

  function boot(node: Node): void {
    if (node.isUp) return;
    if (node.state.trial) endTrial(node, { kind: "interrupted", reason: "power loss" });
    Object.assign(node, { isUp: true, fetched: undefined, loaded: undefined, holderSince: { step: now } });
  }

  for (; now < FAULTY_STEPS; now++) {
    const node = pick(nodes);
    if (random.chance(0.004)) {
      publish(`1.${releases.length + 1}.0`);
      if (random.chance(0.4)) bad.add(releases.at(-1)!.version);
      if (random.chance(0.7)) order({ kind: "roll", version: releases.at(-1)!.version, canary: node.name });
    }
    if (random.chance(0.004)) {
      order({ kind: pick(["pause", "resume", "resume", "abort", "rollback"] as const) });
    }
    if (random.chance(node.state.trial ? 0.2 : 0.005)) node.isUp = false;
    else if (random.chance(0.03)) boot(node);
    if (random.chance(node.isCut ? 0.05 : 0.005)) node.isCut = !node.isCut;
    if (node.isUp) act(node);
    assert.ok(nodes.every((one) => !bad.has(versionOf(one))), "no node ends on a bad version");
  }

  for (const node of nodes) {
    node.isCut = false;
    boot(node);
  }
  publish(LAST);
  for (const end = now + CALM_STEPS_MAX; nodes.some((node) => versionOf(node) !== LAST); now++) {
    assert.ok(now < end, `the last roll ends: ${JSON.stringify(progressOf(final))}`);
    const { goal } = final.order;
    if (goal?.kind !== "roll" || goal.version !== LAST) order({ kind: "roll", version: LAST });
    act(pick(nodes));
  }
  return counts;
}
