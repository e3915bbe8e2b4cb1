/**
 * Simulated holders that converge by StreamSchedule alone, in virtual time. A dial, a hint and gossip are delays. An exchange is
 * a delay, then the union of both sets.
 */
import { createHash } from "node:crypto";
import { DEGREE, overlayOf } from "../../../../network/overlay/mod.ts";
import { TOLD_MAX } from "../../wire/peer_frames.ts";
import { type Hint, StreamSchedule } from "../stream_schedule.ts";

const MS = { hint: 2, dial: 8, exchange: 20, gossip: 30 };

export interface WorldOptions {
  /** The share of exchanges that fail, from 0 to 1. */
  readonly failing?: number;
  readonly degree?: number;
}

/** The work of the whole mesh. */
export interface Costs {
  dials: number;
  hints: number;
  exchanges: number;
}

export interface Node {
  readonly number: number;
  readonly key: string;
  readonly schedule: StreamSchedule;
  /** The changes whose records it has, and those whose contents it has too. */
  readonly has: Set<string>;
  readonly contents: Set<string>;
  readonly streams: Map<Node, Stream>;
  digest: string;
  isThere: boolean;
  isPaused: boolean;
  isOnDemand: boolean;
  wakeMs: number;
}

interface Stream {
  isExchanging: boolean;
  /** When the last message of each end arrives. */
  readonly arrivesMs: Map<Node, number>;
}

export class ScheduleWorld {
  /** In the order of their keys. */
  readonly nodes: Node[];
  readonly costs: Costs = { dials: 0, hints: 0, exchanges: 0 };
  readonly #byKey: Map<string, Node>;
  readonly #random: () => number;
  readonly #failing: number;
  /** The latest first. */
  readonly #events: { readonly atMs: number; readonly act: () => void }[] = [];
  nowMs = 0;
  hasGossip = true;
  /** Whether the policies of the first node forbid exchanges with the second. */
  denies: (one: number, other: number) => boolean = () => false;

  constructor(count: number, random: () => number, { failing = 0, degree = DEGREE }: WorldOptions = {}) {
    this.#random = random;
    this.#failing = failing;
    const keys = Array.from({ length: count }, () => createHash("sha256").update(`${random()}`).digest("hex"))
      .sort();
    const whole = overlayOf(keys, degree);
    this.nodes = keys.map((key, number) => ({
      number,
      key,
      has: new Set(),
      contents: new Set(),
      streams: new Map(),
      digest: "",
      wakeMs: Infinity,
      isThere: false,
      isPaused: false,
      isOnDemand: false,
      schedule: new StreamSchedule({
        self: key,
        random,
        overlayOf: (some) => some.length === count ? whole : overlayOf(some, degree),
      }),
    }));
    this.#byKey = new Map(this.nodes.map((node) => [node.key, node]));
    for (const node of this.nodes) this.#changed(node);
  }

  /** The nodes that are there and not paused. */
  get running(): Node[] {
    return this.nodes.filter(({ isThere, isPaused }) => isThere && !isPaused);
  }

  get isOne(): boolean {
    return new Set(this.nodes.map(({ digest }) => digest)).size === 1;
  }

  /** Lets all nodes come, and rest. */
  start(): this {
    for (const node of this.nodes) node.isThere = true;
    this.renew();
    this.run(this.nowMs + 60_000);
    return this;
  }

  /** Tells each node who is there, within `ms`. Call it after changing `isThere`, `isPaused`, `isOnDemand` or `denies`. */
  renew(ms = 0): void {
    for (const node of this.nodes) {
      for (const other of [...node.streams.keys()]) {
        if (!this.#reaches(node, other)) this.cut(node.number, other.number);
      }
      this.#later(ms * this.#random(), () => {
        const others = node.isThere && !node.isPaused
          ? this.nodes.filter((one) => one !== node && one.isThere)
          : [];
        const denied = others.filter(({ number }) => this.denies(node.number, number));
        node.schedule.setHolders({ keys: others.map(keyOf), denied: denied.map(keyOf) }, this.nowMs);
        this.#changed(node);
        this.#look(node);
      });
    }
  }

  /** Opens a held stream, as with a node of the release without an overlay. */
  connect(a: number, b: number): void {
    if (a !== b) this.#open(this.nodes[a], this.nodes[b], true);
  }

  cut(a: number, b: number): void {
    const ends = [this.nodes[a], this.nodes[b]];
    if (!ends[0].streams.delete(ends[1])) return;
    ends[1].streams.delete(ends[0]);
    for (const [i, node] of ends.entries()) node.schedule.closed(ends[1 - i].key, this.nowMs);
    for (const node of ends) this.#wake(node, this.nowMs);
  }

  change(number: number, what: string): void {
    const node = this.nodes[number];
    node.has.add(what);
    node.contents.add(what);
    this.#changed(node, true);
    this.#look(node);
    const { digest } = node;
    for (const other of this.hasGossip && node.isThere && !node.isPaused ? this.running : []) {
      if (other === node || this.denies(number, other.number)) continue;
      this.#later(MS.gossip * (0.5 + this.#random()), () => {
        other.schedule.gossiped(node.key, digest, this.nowMs);
        this.#look(other);
      });
    }
  }

  /** Makes a change on one node. Returns the time until all running nodes have it, and the costs until 40 s after that. */
  spread(number: number, what: string, msMax = 10 * 60_000): Costs & { ms: number } {
    const before = { ...this.costs };
    const startMs = this.nowMs;
    const left = this.running;
    const isDone = () => {
      while (
        left.length > 0 && (left.at(-1)!.isOnDemand ? left.at(-1)!.has : left.at(-1)!.contents).has(what)
      ) left.pop();
      return left.length === 0;
    };
    this.change(number, what);
    this.run(startMs + msMax, isDone);
    if (!isDone()) {
      throw new Error(`The change ${what} did not reach node ${left.at(-1)!.number} within ${msMax} ms`);
    }
    const ms = this.nowMs - startMs;
    this.run(this.nowMs + 40_000);
    const { dials, hints, exchanges } = this.costs;
    return {
      ms,
      dials: dials - before.dials,
      hints: hints - before.hints,
      exchanges: exchanges - before.exchanges,
    };
  }

  /** Advances to that time, or until `isDone`. */
  run(untilMs: number, isDone: () => boolean = () => false): void {
    while (!isDone()) {
      const next = this.#events.at(-1);
      if (next === undefined || next.atMs > untilMs) {
        this.nowMs = untilMs;
        return;
      }
      this.nowMs = next.atMs;
      this.#events.pop();
      next.act();
    }
  }

  #later(ms: number, act: () => void): void {
    const atMs = this.nowMs + ms;
    let low = 0;
    let high = this.#events.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#events[middle].atMs > atMs) low = middle + 1;
      else high = middle;
    }
    this.#events.splice(low, 0, { atMs, act });
  }

  #wake(node: Node, atMs: number): void {
    if (atMs >= node.wakeMs) return;
    node.wakeMs = atMs;
    this.#later(atMs - this.nowMs, () => {
      if (node.wakeMs !== atMs) return;
      node.wakeMs = Infinity;
      this.#look(node);
    });
  }

  #changed(node: Node, isLocal = false): void {
    const { has, contents, isOnDemand } = node;
    node.digest = `${has.size}-${[...has].sort()}`;
    const lacks = !isOnDemand && contents.size < has.size;
    node.schedule.changed({ has: node.digest, isLocal, isOnDemand, lacks }, this.nowMs);
  }

  #look(node: Node): void {
    const { now, nextMs } = node.schedule.due(this.nowMs);
    for (const action of now) {
      const other = this.#byKey.get(action.peer)!;
      if (action.act === "dial") this.#dial(node, other);
      else if (action.act === "tell") this.#tell(node, other, action.hint);
      else if (action.act === "exchange") this.#exchange(node, other);
      else if (!node.streams.get(other)!.isExchanging) this.cut(node.number, other.number);
    }
    this.#wake(node, Math.max(nextMs, this.nowMs + 0.01));
  }

  #reaches(one: Node, other: Node): boolean {
    return [[one, other], [other, one]].every(([a, b]) =>
      a.isThere && !a.isPaused && !this.denies(a.number, b.number)
    );
  }

  #dial(from: Node, to: Node): void {
    this.costs.dials++;
    this.#later(MS.dial * (0.5 + this.#random()), () => {
      if (this.#reaches(from, to)) return this.#open(from, to, false);
      from.schedule.failed(to.key, this.nowMs, to.isPaused);
      this.#look(from);
    });
  }

  #open(a: Node, b: Node, isHeld: boolean): void {
    if (a.streams.has(b)) return;
    const stream = { isExchanging: false, arrivesMs: new Map() };
    for (const [node, other] of [[a, b], [b, a]]) {
      node.streams.set(other, stream);
      const has = isHeld ? undefined : other.digest;
      node.schedule.opened(
        other.key,
        { has, told: node.digest, isOnDemand: other.isOnDemand, isHeld },
        this.nowMs,
      );
    }
    for (const node of [a, b]) this.#look(node);
  }

  /** Runs `act` after about `ms` and after the sender's earlier messages, unless the stream has ended meanwhile. */
  #send(from: Node, to: Node, ms: number, act: () => void): void {
    const stream = from.streams.get(to)!;
    const atMs = Math.max(
      this.nowMs + ms * (0.5 + this.#random()),
      (stream.arrivesMs.get(from) ?? 0) + 0.001,
    );
    // Hints overtake a running exchange.
    if (ms === MS.hint) stream.arrivesMs.set(from, atMs);
    this.#later(atMs - this.nowMs, () => from.streams.get(to) === stream && act());
  }

  #tell(from: Node, to: Node, hint: Hint): void {
    this.costs.hints++;
    this.#send(from, to, MS.hint, () => {
      to.schedule.heard(from.key, { ...hint, told: hint.told.slice(0, TOLD_MAX) }, this.nowMs);
      this.#look(to);
    });
  }

  #exchange(from: Node, to: Node): void {
    const stream = from.streams.get(to)!;
    if (from.key > to.key) throw new Error("Only one of two begins exchanges");
    if (stream.isExchanging) throw new Error("Two exchanges at once");
    this.costs.exchanges++;
    const hint = { has: from.digest, told: from.schedule.toldWith(to.key).slice(0, TOLD_MAX), lacks: false };
    stream.isExchanging = true;
    from.schedule.began(to.key, this.nowMs);
    this.#send(from, to, MS.hint, () => {
      to.schedule.heard(from.key, hint, this.nowMs);
      if (to.schedule.declines(from.key, hint.has, this.nowMs)) {
        return this.#send(to, from, MS.hint, () => {
          stream.isExchanging = false;
          from.schedule.ended(to.key, undefined, this.nowMs, true);
          this.#look(from);
        });
      }
      to.schedule.began(from.key, this.nowMs);
      const ends = [[from, to], [to, from]].map(([node, other]) => (
        { node, other, has: [...other.has], contents: [...other.contents] }
      ));
      this.#send(from, to, MS.exchange, () => {
        const fails = this.#random() < this.#failing;
        stream.isExchanging = false;
        for (const { node, has, contents } of fails ? [] : ends) {
          const lacking = node.has.size - node.contents.size;
          for (const each of has) node.has.add(each);
          for (const each of node.isOnDemand ? [] : contents) node.contents.add(each);
          this.#changed(node);
          if (!node.isOnDemand && node.has.size - node.contents.size > lacking) {
            node.schedule.want(this.nowMs);
          }
        }
        for (const { node, other } of ends) {
          node.schedule.ended(other.key, fails ? undefined : other.digest, this.nowMs);
        }
        for (const { node } of ends) this.#look(node);
      });
    });
  }
}

function keyOf({ key }: Node): string {
  return key;
}
