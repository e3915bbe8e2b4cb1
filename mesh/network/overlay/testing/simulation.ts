/**
 * A mesh of `Overlay`s in beats of a second, from a seed. A dial takes no time, and succeeds if the other node runs on the same
 * side of a partition. A link that is cut ends three beats later. A record is sent over every link, which gossipsub does at most.
 */
import assert from "node:assert/strict";
import type { Random } from "../../../../tests/fuzz/random.ts";
import { type LinkState, LinkStates } from "../link_states.ts";
import { DEGREE, overlayOf } from "../neighbours.ts";
import { Overlay, type Plan } from "../overlay.ts";
import { recordDelayBeats } from "../record_delay.ts";

const BEAT_MS = 1000;
const SILENT_BEATS = 3;
/** Within a beat, so many rounds of planning, dialling and gossip follow each other. */
const ROUNDS = 3;
const SETTLE_BEATS_MAX = 120;

export interface Figures {
  readonly nodes: number;
  /** Of a node at rest. */
  readonly linksMean: number;
  /** Of any node at any time after the start. */
  readonly linksMax: number;
  /** For one node that comes back. */
  readonly recordsOfOneChange: number;
  readonly messagesOfOneRecord: number;
  readonly hopsOfOneRecord: number;
  /** Until all nodes know who is there. */
  readonly beatsToStart: number;
  readonly beatsAfterChurn: number;
  readonly beatsToHeal: number;
}

/** Throws if a node's links or its view of the others are wrong after a start, churn, lost neighbours, or a partition. */
export function simulate(random: Random, count: number): Figures {
  const world = new World(random, count);
  const beatsToStart = world.settle();
  world.linksMax = 0;
  const linksMean = world.running.reduce((sum, { links }) => sum + links.size, 0) / count;
  world.records = 0;
  for (let i = 0; i < 10; i++) world.beat();
  assert.equal(world.records, 0, "a mesh at rest sends no record");

  const one = random.pick(world.running);
  world.stop(one);
  world.settle();
  world.records = world.messages = world.hopsMax = 0;
  world.start(one.key);
  world.settle();
  const { records, messages, hopsMax } = world;

  // One node in fifty stops or starts in each beat.
  for (let beat = 0; beat < 10; beat++) {
    for (let i = 0; i < count / 50; i++) {
      const key = random.pick(world.keys);
      const node = world.nodes.get(key);
      if (node) world.stop(node);
      else world.start(key);
    }
    world.beat();
  }
  const beatsAfterChurn = world.settle();

  const lonely = random.pick(world.running);
  for (const key of lonely.links.keys()) world.stop(world.nodes.get(key)!);
  world.settle(() => {
    for (const { key, plan } of world.running) {
      if (key === lonely.key) continue;
      assert.ok(plan!.there.has(lonely.key), "a node that loses all its neighbours is never away");
      assert.ok(lonely.plan!.there.has(key), "and no other node is away for it");
    }
  });

  for (const node of world.running) node.side = Number(random.once(3));
  world.settle();
  for (const node of world.running) node.side = 0;
  const beatsToHeal = world.settle();
  return {
    nodes: count,
    linksMean,
    linksMax: world.linksMax,
    recordsOfOneChange: records,
    messagesOfOneRecord: Math.round(messages / records),
    hopsOfOneRecord: hopsMax,
    beatsToStart,
    beatsAfterChurn,
    beatsToHeal,
  };
}

class Node {
  readonly states = new LinkStates<LinkState>();
  readonly overlay: Overlay;
  /** `cutBeat` is when the link stopped working. */
  readonly links = new Map<string, { readonly to: Node; readonly isDialler: boolean; cutBeat?: number }>();
  plan: Plan | undefined;
  /** Since when a change of its links is in no record. */
  unsentBeat: number | undefined;
  isStale = true;
  isRunning = true;
  side = 0;

  constructor(readonly key: string, members: ReadonlySet<string>) {
    const times = { holdMs: SILENT_BEATS * BEAT_MS, lingerMs: 6 * BEAT_MS, settleMs: BEAT_MS / 2 };
    this.overlay = new Overlay({ own: key, degree: DEGREE, states: this.states, ...times });
    this.overlay.allow(members.difference(new Set([key])));
  }

  reaches(other: Node): boolean {
    return this.isRunning && other.isRunning && this.side === other.side;
  }
}

class World {
  readonly keys: readonly string[];
  /** Those that run. */
  readonly nodes = new Map<string, Node>();
  records = 0;
  messages = 0;
  hopsMax = 0;
  linksMax = 0;
  #beats = 0;
  #sequence = 0;

  constructor(readonly random: Random, count: number) {
    const word = () => random.below(2 ** 32).toString(16).padStart(8, "0");
    this.keys = Array.from({ length: count }, () => word() + word() + word());
    for (const key of this.keys) this.start(key);
  }

  get running(): Node[] {
    return [...this.nodes.values()];
  }

  start(key: string): void {
    this.nodes.set(key, new Node(key, new Set(this.keys)));
  }

  stop(node: Node): void {
    node.isRunning = false;
    this.nodes.delete(node.key);
  }

  /** Runs until each node has just its neighbours' links. Returns the beats until each knew who is there. */
  settle(check?: () => void): number {
    const sides = Map.groupBy(this.running, ({ side }) => side);
    const graphs = new Map([...sides].map(([side, nodes]) => [side, overlayOf(nodes.map(({ key }) => key))]));
    const knows = ({ plan, side }: Node) =>
      plan!.there.size === sides.get(side)!.length - 1 && plan!.there.isSubsetOf(graphs.get(side)!);
    const isLinked = ({ key, side, links, unsentBeat }: Node) => {
      const neighbours = new Set(graphs.get(side)!.get(key));
      return unsentBeat === undefined && neighbours.size === links.size && neighbours.isSubsetOf(links);
    };
    let knownBeats = 1;
    for (let beats = 1; beats <= SETTLE_BEATS_MAX; beats++) {
      this.beat();
      check?.();
      if (!this.running.every(knows)) knownBeats = beats + 1;
      else if (this.running.every(isLinked)) return knownBeats;
    }
    assert.fail(`Seed ${this.random.seed}: the mesh has not settled after ${SETTLE_BEATS_MAX} beats`);
  }

  beat(): void {
    const nowMs = ++this.#beats * BEAT_MS;
    for (const node of this.nodes.values()) this.#upkeep(node, nowMs);
    for (let round = 0; round < ROUNDS; round++) {
      const stale = this.running.filter(({ isStale }) => isStale);
      for (const node of stale) {
        node.isStale = false;
        node.plan = node.overlay.plan({ links: new Set(node.links.keys()), isOpen: true }, nowMs);
      }
      for (const node of this.nodes.values()) for (const key of node.plan!.wanted) this.#dial(node, key);
      for (const node of this.running.filter((node) => node.isStale || stale.includes(node))) {
        this.#publish(node);
      }
    }
  }

  #upkeep(node: Node, nowMs: number): void {
    const { links, overlay, plan } = node;
    for (const [key, link] of links) {
      if (!node.reaches(link.to)) link.cutBeat ??= this.#beats;
      if (link.cutBeat !== undefined && this.#beats - link.cutBeat >= SILENT_BEATS) this.#unlink(node, key);
    }
    if (!plan) return;
    const dialled = [...links].filter(([, { isDialler }]) => isDialler).map(([key]) => key);
    const { spare, hasChanged } = overlay.prune(dialled, nowMs);
    for (const key of spare) {
      const { to } = links.get(key)!;
      if (to.links.get(node.key)?.to === node) this.#unlink(to, node.key);
      this.#unlink(node, key);
    }
    node.isStale ||= hasChanged || plan.isHolding || node.unsentBeat !== undefined;
    if (plan.there.size === this.keys.length - 1) return;
    const absent = this.keys.filter((key) =>
      key !== node.key && !plan.there.has(key) && !plan.wanted.has(key)
    );
    for (const key of overlay.sweep(absent, 0, () => this.random.below(1e6) / 1e6)) this.#dial(node, key);
  }

  #unlink(node: Node, key: string): void {
    node.links.delete(key);
    node.isStale = true;
  }

  /** A new link is compared at once, and the news spreads by further comparisons. */
  #dial(node: Node, key: string): void {
    const other = this.nodes.get(key);
    if (node.links.has(key) || !other || !node.reaches(other)) return;
    for (const [from, to] of [[node, other], [other, node]]) {
      from.links.set(to.key, { to, isDialler: from === node });
      from.isStale = true;
      this.linksMax = Math.max(this.linksMax, from.links.size);
    }
    for (const [from, to] of [[node, other], [other, node]]) {
      for (const state of from.states.values()) if (to.states.take(state)) this.#flood(to, state);
    }
  }

  #publish(node: Node): void {
    const links = [...node.links.keys()].sort();
    const last = node.states.get(node.key);
    if (last?.links.join() === links.join()) {
      node.unsentBeat = undefined;
      return;
    }
    node.unsentBeat ??= this.#beats;
    const change = { own: node.key, states: node.states, links: new Set(links), wanted: node.plan!.wanted };
    if (this.#beats - node.unsentBeat < recordDelayBeats({ ...change, members: this.keys.length - 1 })) {
      return;
    }
    node.unsentBeat = undefined;
    const state = { key: node.key, sequence: ++this.#sequence, links, isOpenRelay: false };
    node.states.take(state);
    const { messages, hops } = this.#flood(node, state);
    this.records++;
    this.messages += messages;
    this.hopsMax = Math.max(this.hopsMax, hops);
  }

  #flood(origin: Node, state: LinkState): { messages: number; hops: number } {
    let messages = 0;
    let hops = -1;
    for (let front = [{ node: origin, from: origin }]; front.length > 0; hops++) {
      const next: typeof front = [];
      for (const { node, from } of front) {
        node.isStale = true;
        for (const { to, cutBeat } of node.links.values()) {
          if (to === from || cutBeat !== undefined || !node.reaches(to)) continue;
          messages++;
          if (to.states.take(state)) next.push({ node: to, from: node });
        }
      }
      front = next;
    }
    return { messages, hops };
  }
}
