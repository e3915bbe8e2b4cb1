/**
 * Simulated nodes that converge by AntiEntropySchedule alone, in virtual time. An exchange is a delay, then the union of
 * both sets.
 */
import { AntiEntropySchedule } from "./anti_entropy_schedule.ts";
import { TOLD_MAX } from "../wire/peer_frames.ts";

const keyOf = (number: number) => String(number);

interface Node {
  readonly number: number;
  readonly schedule: AntiEntropySchedule;
  readonly has: Set<string>;
  /** The peers with which an exchange is running. */
  readonly busy: Set<number>;
  wakeMs: number;
}

export class ScheduleWorld {
  readonly nodes: Node[];
  readonly #random: () => number;
  /** The serial number of each connection, by `low high`: messages in flight on an earlier connection are lost. */
  readonly #links = new Map<string, number>();
  #connections = 0;
  #events: { readonly atMs: number; readonly act: () => void }[] = [];
  nowMs = 0;
  /** Hints and exchanges. */
  messages = 0;
  exchanges = 0;

  /** `failing`: the share of exchanges that fail, from 0 to 1. */
  constructor(count: number, random: () => number, readonly failing: number) {
    this.#random = random;
    this.nodes = Array.from({ length: count }, (_, number) => ({
      ...{ number, schedule: new AntiEntropySchedule({ random }), has: new Set<string>() },
      ...{ busy: new Set<number>(), wakeMs: Infinity },
    }));
    for (const node of this.nodes) node.schedule.changed(digestOf(node), false);
  }

  get isOne(): boolean {
    return new Set(this.nodes.map(digestOf)).size === 1;
  }

  isConnected(a: number, b: number): boolean {
    return this.#links.has(nameOf(a, b));
  }

  connect(a: number, b: number): void {
    if (a === b || this.isConnected(a, b)) return;
    this.#links.set(nameOf(a, b), ++this.#connections);
    for (const [one, other] of [[a, b], [b, a]]) {
      const node = this.nodes[one];
      node.schedule.met(keyOf(other), one < other, this.nowMs);
      this.#look(node);
    }
  }

  /** Connects every pair of nodes, as if they had already exchanged. */
  connectAll(): void {
    for (const node of this.nodes) {
      for (const { number } of this.nodes) {
        if (number === node.number) continue;
        this.#links.set(nameOf(node.number, number), 0);
        node.schedule.met(keyOf(number), node.number < number, this.nowMs);
        node.schedule.ended(keyOf(number), digestOf(node), this.nowMs);
      }
      this.#look(node);
    }
  }

  /** Makes a change on one node. Returns the messages and milliseconds that it took to reach all nodes. */
  spread(number: number, what: string): { messages: number; ms: number } {
    const [messages, startMs] = [this.messages, this.nowMs];
    this.change(number, what);
    this.run(startMs + 5 * 60_000, () => this.nodes.every(({ has }) => has.has(what)));
    if (!this.isOne) throw new Error(`The change ${what} did not reach all of ${this.nodes.length} nodes`);
    const ms = this.nowMs - startMs;
    this.run(this.nowMs + 1000);
    return { messages: this.messages - messages, ms };
  }

  cut(a: number, b: number): void {
    if (!this.#links.delete(nameOf(a, b))) return;
    for (const [one, other] of [[a, b], [b, a]]) {
      const node = this.nodes[one];
      node.busy.delete(other);
      node.schedule.left(keyOf(other), this.nowMs);
      this.#look(node);
    }
  }

  change(number: number, what: string): void {
    const node = this.nodes[number];
    node.has.add(what);
    node.schedule.changed(digestOf(node), false);
    this.#look(node);
  }

  /** Advances to that time, or until `isDone`. */
  run(untilMs: number, isDone: () => boolean = () => false): void {
    while (!isDone()) {
      const wake = Math.min(...this.nodes.map(({ wakeMs }) => wakeMs));
      const [next] = this.#events;
      const atMs = Math.min(wake, next?.atMs ?? Infinity);
      if (atMs > untilMs) break;
      this.nowMs = Math.max(this.nowMs, atMs);
      if (next !== undefined && next.atMs <= wake) {
        this.#events.shift();
        next.act();
      } else for (const node of this.nodes) if (node.wakeMs <= this.nowMs) this.#look(node);
    }
    if (!isDone()) this.nowMs = untilMs;
  }

  #later(ms: number, act: () => void): void {
    const atMs = this.nowMs + ms;
    const at = this.#events.findIndex((event) => event.atMs > atMs);
    this.#events.splice(at < 0 ? this.#events.length : at, 0, { atMs, act });
  }

  #look(node: Node): void {
    const { now, nextMs } = node.schedule.due(this.nowMs);
    for (const { peer, act } of now) {
      const other = this.nodes[Number(peer)];
      if (act === "tell") this.#tell(node, other);
      else this.#exchange(node, other);
    }
    node.wakeMs = Math.max(nextMs, this.nowMs + 0.01);
  }

  /** Runs `act` after about `ms`, unless the connection has been cut meanwhile. */
  #over(a: Node, b: Node, ms: number, act: () => void): void {
    const name = nameOf(a.number, b.number);
    const link = this.#links.get(name);
    this.#later(ms * (0.5 + this.#random()), () => this.#links.get(name) === link && act());
  }

  #tell(from: Node, to: Node): void {
    this.messages++;
    const digest = digestOf(from);
    const told = from.schedule.toldWith(keyOf(to.number)).slice(0, TOLD_MAX);
    this.#over(from, to, 2, () => {
      to.schedule.heard(keyOf(from.number), digest, told, false, this.nowMs);
      this.#look(to);
    });
  }

  #exchange(from: Node, to: Node): void {
    if (from.number > to.number) throw new Error("Only one of two begins exchanges");
    if (from.busy.has(to.number)) throw new Error("Two exchanges at once");
    this.messages++;
    this.exchanges++;
    const digest = digestOf(from);
    const told = from.schedule.toldWith(keyOf(to.number)).slice(0, TOLD_MAX);
    from.busy.add(to.number);
    from.schedule.began(keyOf(to.number), this.nowMs);
    this.#over(from, to, 2, () => {
      to.schedule.heard(keyOf(from.number), digest, told, false, this.nowMs);
      to.schedule.began(keyOf(from.number), this.nowMs);
      const [ofFrom, ofTo] = [new Set(from.has), new Set(to.has)];
      this.#over(from, to, 20, () => {
        const fails = this.#random() < this.failing;
        if (!fails) {
          for (const each of ofTo) from.has.add(each);
          for (const each of ofFrom) to.has.add(each);
        }
        const [a, b] = [digestOf(from), digestOf(to)];
        from.busy.delete(to.number);
        from.schedule.changed(a, false);
        to.schedule.changed(b, false);
        from.schedule.ended(keyOf(to.number), fails ? undefined : b, this.nowMs);
        to.schedule.ended(keyOf(from.number), fails ? undefined : a, this.nowMs);
        this.#look(from);
        this.#look(to);
      });
    });
  }
}

function digestOf({ has }: Pick<Node, "has">): string {
  return `${has.size}-${[...has].sort()}`;
}

function nameOf(a: number, b: number): string {
  return `${Math.min(a, b)} ${Math.max(a, b)}`;
}
