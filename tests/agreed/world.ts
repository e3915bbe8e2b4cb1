/** Real replicas on a simulated clock, network and disk. Only hashes, signatures and the membership log are stand-ins. */
import assert from "node:assert/strict";
import type { Crypto, Signer } from "../../mesh/consensus/dag/mod.ts";
import type { Change, Ledger, Member, Refusal, Rules, Unnamed } from "../../mesh/consensus/ledger/mod.ts";
import {
  type Entry,
  type Era,
  type Host,
  type Message,
  type Output,
  Replica,
} from "../../mesh/consensus/protocol/mod.ts";
import { type Random, seeded } from "../../state/disk/random.ts";
import type { SparseGraph } from "./sparse_graph.ts";

/** cyrb53 (public domain) with 60 bits. SHA-256 and Ed25519 would take nearly all the time. */
function hash(text: string): string {
  let a = 0xdeadbeef | 0;
  let b = 0x41c6ce57;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    a = Math.imul(a ^ code, 2654435761);
    b = Math.imul(b ^ code, 1597334677);
  }
  a = Math.imul(a ^ a >>> 16, 2246822507) ^ Math.imul(b ^ b >>> 13, 3266489909);
  b = Math.imul(b ^ b >>> 16, 2246822507) ^ Math.imul(a ^ a >>> 13, 3266489909);
  return (a >>> 2).toString(36) + (b >>> 2).toString(36);
}

export const CRYPTO: Crypto = { hash, verify: (key, text, signature) => signature === hash(key + text) };

export function signerOf(key: string): Signer {
  return { key, sign: (text) => hash(key + text) };
}

/** An operation is `POSITION NAME ROLE`. A policy is invalid if it says so. */
const RULES: Rules = {
  crypto: CRYPTO,
  membership(log, offered) {
    const added = offered.filter((operation) => !log.includes(operation));
    const words = [...log, ...added].map((operation) => atob(operation).split(" "));
    return { added, members: new Map(words.map(([, name, role]) => [name, { name, role } as Member])) };
  },
  policyFault: (_, data) => atob(data) === "invalid" ? "It is invalid" : undefined,
};

export type Answer = (refusal: Refusal | undefined, ledger: Ledger) => void;

export class World {
  readonly random: Random;
  readonly nodes: SimulatedNode[];
  now = 0;
  /** The most that a message takes, ms, and how many get lost. */
  delayMs = 5;
  loss = 0;
  /** Without one, all nodes that reach each other have a stream. */
  graph: SparseGraph | undefined;
  readonly log: string[] = [];
  readonly roles = new Map<string, Member["role"]>();
  /** The state of each final height of each era. */
  readonly states = new Map<string, string>();
  readonly #holders = new Map<number, string>();
  /** The latest first. */
  readonly #events: { at: number; act: () => void }[] = [];
  #ids = 0;

  constructor(readonly seed: number, size: number) {
    this.random = seeded(seed);
    this.nodes = Array.from({ length: size }, (_, at) => new SimulatedNode(this, "abcdefghijklmnop"[at]));
    for (const { name } of this.nodes) this.setRole(name, "admin");
  }

  get isAtRest(): boolean {
    return this.#events.length === 0;
  }

  newId(): string {
    return `${this.seed > 0 ? "i" : "w"}${this.#ids++}`;
  }

  pick<T>(from: readonly T[]): T {
    return from[this.random.below(from.length)];
  }

  after(ms: number, act: () => void): void {
    const events = this.#events;
    const at = this.now + ms;
    let place = events.length;
    for (; place > 0 && events[place - 1].at <= at; place--) events[place] = events[place - 1];
    events[place] = { at, act };
  }

  /** Lets this much time pass, or less where `isDone` holds before. */
  run(ms: number, isDone?: () => boolean): boolean {
    const end = this.now + ms;
    for (let count = 0; !isDone?.(); count++) {
      if (count > 1e6) throw new Error("The nodes do not come to an end");
      if (this.isAtRest || this.#events.at(-1)!.at > end) {
        this.now = end;
        return false;
      }
      const { at, act } = this.#events.pop()!;
      this.now = at;
      act();
    }
    return true;
  }

  setRole(name: string, role: Member["role"]): void {
    this.roles.set(name, role);
    this.log.push(btoa(`${this.log.length} ${name} ${role}`));
    for (const node of this.nodes) node.act((replica) => replica.membershipChanged());
  }

  /** Connects the running nodes of each side, and nobody else. */
  relink(): void {
    this.graph?.renew();
    for (const a of this.nodes) {
      for (const b of this.nodes) {
        const isUp = a.canReach(b) && (this.graph?.hasStream(a, b) ?? true);
        if (isUp === a.links.has(b.name)) continue;
        if (isUp) a.links.set(b.name, { to: b, lastAt: 0 });
        else a.links.delete(b.name);
        a.act((replica) => isUp ? replica.met(b.name) : replica.lost(b.name));
      }
    }
  }

  /** The others hear of the era within `spreadMs`. */
  reset(node: SimulatedNode, spreadMs = 1): void {
    const number = Math.max(...this.nodes.map(({ era }) => era?.number ?? 0)) + 1;
    node.act((replica) => replica.reset(number, (era) => node.era = { ...era, id: `era${number}` }));
    const { era } = node;
    for (const other of this.nodes) {
      this.after(this.random.below(spreadMs), () => {
        if (number > (other.era?.number ?? 0)) other.era = era;
        other.act((replica) => replica.membershipChanged());
      });
    }
  }

  /** The invariants: one state for each height, one holder for each fence. */
  observe({ era, height, ledger }: Replica["final"]): void {
    const place = `${era.id} ${height}`;
    const state = ledger.hash(CRYPTO);
    if (this.states.get(place) === state) return;
    assert.ok(!this.states.has(place), `Two final orders differ at ${place}`);
    this.states.set(place, state);
    for (const [, { fence, holder }] of ledger.all("leases")) {
      assert.equal(this.#holders.get(fence) ?? holder, holder, `Fence ${fence} has two holders`);
      this.#holders.set(fence, holder);
    }
  }
}

export class SimulatedNode {
  replica: Replica | undefined;
  journal: Entry[] = [];
  era: Era | undefined;
  /** A bit for each side of a partition that it is on. */
  sides = 1;
  pausedUntil = 0;
  diskMs = 3;
  readonly links = new Map<string, { readonly to: SimulatedNode; lastAt: number }>();
  /** A liar changes what its replica sends and gets. */
  tamper: Record<"out" | "in", (peer: string, message: Message) => Message> | undefined;
  /** Told of all that the replica sends. */
  onSend: ((message: Message) => void) | undefined;
  readonly #answers = new Map<string, Answer>();
  #writing: Output | undefined;
  #observed: Replica["final"] | undefined;
  #isBusy = false;
  #hasNews = false;
  #wakeAt = Infinity;

  constructor(readonly world: World, readonly name: string) {}

  get key(): string {
    return this.journal.findLast((entry) => entry.kind === "key")!.secret;
  }

  canReach(other: SimulatedNode): boolean {
    return this !== other && !!this.replica && !!other.replica && (this.sides & other.sides) !== 0;
  }

  start(): void {
    const { world } = this;
    const host: Host = {
      rules: RULES,
      identity: signerOf(this.name),
      mesh: "mesh",
      founder: "a",
      now: () => world.now,
      newId: () => world.newId(),
      newSecret: () => this.name + world.newId(),
      signerOf,
      era: () => this.era,
      standing: (name) =>
        world.roles.get(name) && (world.roles.get(name) === "removed" ? "removed" : "member"),
      isAlone: () => world.nodes.length === 1,
      operationsFor: (ledger) => ledger.size("operations") < world.log.length ? [[...world.log]] : [],
    };
    this.replica ??= new Replica(host, this.journal);
    this.#stir();
    world.relink();
  }

  /** A write that was under way is on the disk, or is not. */
  crash(): void {
    if (this.#writing && this.world.random.chance(0.5)) this.#keep(this.#writing);
    this.replica = this.#writing = undefined;
    this.#isBusy = false;
    this.#answers.clear();
    this.world.relink();
  }

  act(act: (replica: Replica) => void): void {
    if (!this.replica) return;
    act(this.replica);
    this.#stir();
  }

  submit(unnamed: Unnamed, answer?: Answer): Change {
    const change = { ...unnamed, id: this.world.newId() };
    this.act((replica) => {
      const refusal = replica.submit(change);
      if (refusal) answer?.(refusal, replica.final.ledger);
      else if (answer) this.#answers.set(change.id, answer);
    });
    return change;
  }

  /** Messages of a link keep their order, and die with it. */
  send(peer: string, message: Message): void {
    const { world } = this;
    const link = this.links.get(peer);
    if (!link || world.loss > 0 && world.random.chance(world.loss)) return;
    const { to } = link;
    link.lastAt = Math.max(link.lastAt, to.pausedUntil, world.now + 1 + world.random.below(world.delayMs));
    world.after(link.lastAt - world.now, () => {
      if (this.links.get(peer) !== link) return;
      try {
        to.replica!.receive(this.name, to.tamper?.in(this.name, message) ?? message);
      } catch (thrown) {
        // A transfer with a lost part fails its hash.
        const isExpected = this.tamper || message.kind === "part";
        if (!isExpected || (thrown as { code?: string }).code !== "EPROTO") throw thrown;
      }
      to.#stir();
    });
  }

  #stir(): void {
    const { world, replica } = this;
    this.#hasNews = true;
    if (this.#isBusy || !replica) return;
    this.#isBusy = true;
    world.after(
      Math.max(1, this.pausedUntil - world.now),
      () => this.replica === replica && this.#drain(replica),
    );
  }

  #drain(replica: Replica): void {
    const { world } = this;
    this.#hasNews = false;
    const output = this.#writing = replica.drain();
    const { final } = replica;
    if (output.write.length === 0) return this.#release(output, final);
    if (world.random.chance(0.01)) {
      output.write = replica.snapshot();
      output.replaces = true;
    }
    world.after(
      1 + world.random.below(this.diskMs),
      () => this.replica === replica && this.#release(output, final),
    );
  }

  #release(output: Output, final: Replica["final"]): void {
    const { world } = this;
    const { wake = Infinity } = output;
    this.#keep(output);
    this.#writing = undefined;
    const hasNewVoters = final.ledger.voters !== this.#observed?.ledger.voters;
    if (final !== this.#observed) world.observe(this.#observed = final);
    for (const [peer, message] of output.send) {
      this.onSend?.(message);
      this.send(peer, this.tamper?.out(peer, message) ?? message);
    }
    for (const announcement of output.publish) world.graph?.publish(this, announcement);
    if (hasNewVoters && world.graph) world.relink();
    for (const { change, refusal } of output.settled) this.#answers.get(change)?.(refusal, final.ledger);
    if (wake < this.#wakeAt) {
      this.#wakeAt = wake;
      world.after(Math.max(0, wake - world.now), () => {
        if (this.#wakeAt !== wake) return;
        this.#wakeAt = Infinity;
        this.#stir();
      });
    }
    this.#isBusy = false;
    if (this.#hasNews) this.#stir();
  }

  #keep({ write, replaces }: Output): void {
    if (replaces) this.journal = [];
    for (const entry of write) this.journal.push(entry);
  }
}

const formed = new Map<string, Entry[][]>();

/** Running nodes of which the first so many are voters. They get there by the protocol, once for all schedules. */
export function formedWorld(seed: number, voters: number, size = voters + 1): World {
  const shape = `${voters} ${size}`;
  if (!formed.has(shape)) {
    const world = new World(0, size);
    for (const node of world.nodes) node.start();
    for (const { name } of world.nodes.slice(0, voters)) {
      world.nodes[0].submit({ kind: "nominate", member: name });
    }
    world.run(60_000);
    for (const { replica } of world.nodes) assert.equal(replica!.final.ledger.voters.length, voters);
    formed.set(shape, world.nodes.map(({ replica }) => replica!.snapshot()));
  }
  const world = new World(seed, size);
  for (const [at, node] of world.nodes.entries()) {
    node.journal = [...formed.get(shape)![at]];
    node.start();
  }
  return world;
}
