import { Node } from "../../mesh/membership/testing/fixture.ts";
import type { Operation, Role } from "../../mesh/membership/mod.ts";
import { takenWork } from "../../mesh/replication/anti_entropy/volume_rights.ts";
import type { Author } from "../../state/tree/mod.ts";
import { Tokens } from "../../state/tree/testing/simulation.ts";
import type { Random } from "../fuzz/random.ts";
import { type Link, Network } from "./network.ts";
import { OverlayStreams } from "./overlay_streams.ts";
import { SimulatedNode, VOLUME } from "./simulated_node.ts";
import { VolumeExchange } from "./volume_exchange.ts";

/** A rule that the nodes do not keep, to see that it is missed. */
export type Neglect = "rights" | "taken" | "appeals";
export type Log = (line: string) => void;

export interface Joining {
  readonly role: Role;
  readonly isHonest: boolean;
}

export interface WorldOptions {
  /** The founder, who is an admin, and those who are there from the start. */
  readonly nodes: readonly Joining[];
  readonly random: Random;
  /** The most neighbours of a holder in the volume's overlay. Without it, each pair holds a stream, as with old nodes. */
  readonly degree?: number;
  readonly neglects?: Neglect;
  readonly log?: Log;
}

/** What came from others is compared with all members this much later, ms. */
const COMPARE_MS = 200;
/** What came from others is on disk this much later, ms. */
const KEEP_MS = 500;
/** Until a connection is there again, ms. */
const REDIAL_MS = 300;
/** How often one that is not let in asks why, ms. */
const APPEAL_MS = 20_000;

/** Nodes that share a volume in a mesh, and all that happens between them. */
export class World {
  readonly nodes: SimulatedNode[] = [];
  readonly network: Network;
  /** What was written. */
  readonly tokens = new Tokens();
  /** Of each author, the last record that an honest node took from somebody who could hand it over. */
  readonly taken = new Map<Author, number>();
  readonly #options: WorldOptions;
  readonly #links: Link[] = [];
  readonly #exchanges = new Map<Link, VolumeExchange>();
  readonly #overlay: OverlayStreams | undefined;
  readonly #comparing = new Set<SimulatedNode>();
  /** Who reaches whom: those of one number. */
  readonly #part = new Map<SimulatedNode, number>();

  constructor(options: WorldOptions) {
    this.#options = options;
    this.network = new Network(() => this.#fraction());
    this.#overlay = options.degree === undefined ? undefined : new OverlayStreams({
      network: this.network,
      links: this.#links,
      degree: options.degree,
      random: () => this.#fraction(),
      exchange: (link, onEnded) => this.#session(link, onEnded),
    });
    const [first, ...others] = options.nodes;
    const founder = this.add(new Node("n1").found(), first.isHonest);
    founder.member.write({ kind: "share", volume: VOLUME, name: "notes", isReadOnly: false });
    for (const { role, isHonest } of others) {
      this.add(founder.member.join(`n${this.nodes.length + 1}`, role), isHonest);
    }
    for (const node of this.nodes) this.network.after(0, () => this.renewed(node));
    if (options.neglects !== "appeals") this.network.after(APPEAL_MS, () => this.#appeal());
  }

  get honest(): SimulatedNode[] {
    return this.nodes.filter(({ isHonest }) => isHonest);
  }

  log(line: string): void {
    this.#options.log?.(`${(this.network.nowMs / 1000).toFixed(1)} s: ${line}`);
  }

  /** `keyOf`: the node whose home it is a copy of. */
  add(member: Node, isHonest: boolean, keyOf?: SimulatedNode): SimulatedNode {
    const { random } = this.#options;
    // Some clocks are years off.
    const offSec = random.once(4) ? random.pick([-90_000_000, -7200, 7200, 90_000_000]) : 0;
    const node = new SimulatedNode({
      number: this.nodes.length + 1,
      member,
      isHonest,
      offSec,
      random: () => this.#fraction(),
      ...keyOf && { keyNumber: keyOf.number },
    });
    for (const other of this.nodes) this.#links.push(this.network.link(other, node));
    this.nodes.push(node);
    this.#part.set(node, 0);
    return node;
  }

  /** Goes on for so long. */
  async run(ms: number): Promise<void> {
    const { network, nodes } = this;
    const untilMs = network.nowMs + ms;
    for (;;) {
      const wakeMs = Math.min(...nodes.map((node) => node.wakeMs));
      if (Math.min(wakeMs, network.nextMs) > untilMs) break;
      if (network.nextMs <= wakeMs) await network.next();
      else {
        network.nowMs = Math.max(network.nowMs, wakeMs);
        for (const node of nodes) if (node.wakeMs <= network.nowMs) this.#look(node);
      }
    }
    network.nowMs = untilMs;
  }

  /** From now on it reaches those of the same number. */
  async part(node: SimulatedNode, part: number): Promise<void> {
    this.#part.set(node, part);
    await this.#connect();
  }

  async heal(): Promise<void> {
    for (const node of this.nodes) this.#part.set(node, 0);
    await this.#connect();
  }

  /** What was not durable is gone, and so are all connections. */
  async crash(node: SimulatedNode): Promise<void> {
    for (const token of node.crash()) this.tokens.unmade(token);
    const part = this.#part.get(node)!;
    await this.part(node, -node.number);
    await this.part(node, part);
    await this.renewed(node);
  }

  /** Tells others what a node has just said, and does what follows from it. */
  async said(node: SimulatedNode, written: readonly Operation[]): Promise<void> {
    node.keep();
    const messages = node.member.operations.tell(written);
    for (const link of this.#linksOf(node)) for (const message of messages) this.#send(link, node, message);
    await this.renewed(node);
  }

  /** The same for one that goes when the others know. */
  async toldAtOnce(node: SimulatedNode, written: readonly Operation[]): Promise<void> {
    node.keep();
    const others = this.#linksOf(node).filter(({ isUp }) => isUp)
      .flatMap(({ ends }) => ends.filter((end) => end !== node));
    for (const other of others) {
      for (const message of node.member.operations.tell(written)) other.member.operations.receive(message);
      this.#compareSoon(other);
      await this.renewed(other);
    }
    await this.renewed(node);
  }

  /** Its copy may have something new. */
  moved(node: SimulatedNode): void {
    if (this.#overlay) return this.#overlay.moved(node);
    node.schedule.changed(node.has, false);
    this.#look(node);
  }

  /** Does what follows from who belongs to the mesh now. */
  async renewed(node: SimulatedNode): Promise<void> {
    if (!node.renew()) return;
    this.#overlay?.allowed(node);
    await this.#connect();
    this.#look(node);
    const { shared, membership, key } = node;
    if (shared === undefined || !node.isIn) return;
    const [next] = [
      ...node.subscription(shared),
      ...this.#options.neglects === "taken" ? [] : takenWork(membership, shared, key, node.authors),
    ];
    // It comes back here until nothing is left to say.
    if (next !== undefined) await this.said(node, node.member.write(next));
  }

  #fraction(): number {
    return this.#options.random.below(2 ** 20) / 2 ** 20;
  }

  #linksOf(node: SimulatedNode): Link[] {
    return this.#links.filter(({ ends }) => ends.includes(node));
  }

  /** Connects those who reach each other and want to, and parts the others. */
  async #connect(): Promise<void> {
    const { network } = this;
    for (const link of this.#links) {
      const [a, b] = link.ends;
      const isUp = this.#isReached(link) && a.allows(b) && b.allows(a);
      if (isUp !== link.isUp) {
        network.connect(link, isUp, REDIAL_MS);
        for (const node of link.ends) this.#send(link, node, node.member.operations.hello());
      }
      const isForVolume = isUp && a.exchangesWith(b) && b.exchangesWith(a);
      if (isForVolume === link.isForVolume) continue;
      link.isForVolume = isForVolume;
      if (this.#overlay) continue;
      await this.#exchanges.get(link)?.cut();
      this.#exchanges.delete(link);
      for (const [node, peer, leads] of [[a, b, true], [b, a, false]] as const) {
        if (isForVolume) node.schedule.met(peer.name, leads, network.nowMs);
        else node.schedule.left(peer.name, network.nowMs);
        this.moved(node);
      }
    }
    await this.#overlay?.renew(this.nodes);
  }

  #isReached({ ends: [a, b] }: Link): boolean {
    return this.#part.get(a) === this.#part.get(b);
  }

  /** Whoever takes another one for a member, and is not let in, tells it all, and hears why. */
  async #appeal(): Promise<void> {
    for (const link of this.#links.filter((link) => !link.isUp && this.#isReached(link))) {
      const [a, b] = link.ends;
      for (const [node, peer] of [[a, b], [b, a]]) {
        if (!node.isHonest || peer.hasLeft || !node.allows(peer) || peer.allows(node)) continue;
        const { operations } = node.member;
        for (const message of operations.tell(operations)) peer.member.operations.receive(message);
        for (const message of peer.member.operations.tellWhy(node.key)) operations.receive(message);
        for (const each of [peer, node]) {
          this.#compareSoon(each);
          await this.renewed(each);
        }
      }
    }
    this.network.after(APPEAL_MS, () => this.#appeal());
  }

  #send(link: Link, from: SimulatedNode, message: Uint8Array): void {
    const to = link.ends[link.ends[0] === from ? 1 : 0];
    this.network.send(link, from, async () => {
      const { replies, added } = to.member.operations.receive(message);
      for (const reply of replies) this.#send(link, to, reply);
      if (added.length === 0) return;
      this.network.after(KEEP_MS, () => to.keep());
      this.#compareSoon(to);
      await this.renewed(to);
    });
  }

  #compareSoon(node: SimulatedNode): void {
    if (this.#comparing.has(node)) return;
    this.#comparing.add(node);
    this.network.after(COMPARE_MS, () => {
      this.#comparing.delete(node);
      for (const link of this.#linksOf(node)) this.#send(link, node, node.member.operations.hello());
    });
  }

  /** Does what its schedule says. */
  #look(node: SimulatedNode): void {
    if (this.#overlay) return this.#overlay.look(node);
    const { network } = this;
    node.setTime(network.nowMs);
    const { now, nextMs } = node.schedule.due(network.nowMs);
    for (const { peer, act } of now) {
      const link = this.#linksOf(node).find(({ ends }) => ends.some(({ name }) => name === peer))!;
      const other = link.ends.find((end) => end !== node)!;
      const { has } = node;
      const told = node.schedule.toldWith(peer);
      const exchange = act === "exchange" ? this.#exchange(link) : undefined;
      if (exchange !== undefined) node.schedule.began(peer, network.nowMs);
      network.send(link, node, async () => {
        if (!link.isForVolume || exchange?.isOver) return;
        other.schedule.heard(node.name, has, told, false, network.nowMs);
        if (exchange !== undefined) other.schedule.began(node.name, network.nowMs);
        await exchange?.begin();
        this.#look(other);
      });
    }
    node.wakeMs = Math.max(nextMs, network.nowMs + 0.01);
  }

  #exchange(link: Link): VolumeExchange {
    if (this.#exchanges.has(link)) throw new Error("Two exchanges at once");
    const exchange = this.#session(link, (isDone) => {
      this.#exchanges.delete(link);
      const [a, b] = link.ends;
      for (const node of link.ends) node.schedule.changed(node.has, false);
      for (const [node, peer] of [[a, b], [b, a]]) {
        node.schedule.ended(peer.name, isDone ? peer.has : undefined, this.network.nowMs);
      }
      for (const node of link.ends) this.#look(node);
    });
    this.#exchanges.set(link, exchange);
    return exchange;
  }

  #session(link: Link, onEnded: (isDone: boolean) => void): VolumeExchange {
    const { random, neglects } = this.#options;
    return new VolumeExchange({
      network: this.network,
      link,
      isSmall: random.once(2),
      hasRights: neglects !== "rights",
      onEnded,
      onTaken: (author, number) => this.taken.set(author, Math.max(this.taken.get(author) ?? 0, number)),
      onMoved: (node) => this.moved(node),
    });
  }
}
