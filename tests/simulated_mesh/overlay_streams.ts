import { createHash } from "node:crypto";
import { type Act, StreamSchedule } from "../../mesh/replication/anti_entropy/schedule/stream_schedule.ts";
import { overlayOf } from "../../mesh/network/overlay/mod.ts";
import type { Link, Network } from "./network.ts";
import type { SimulatedNode } from "./simulated_node.ts";
import type { VolumeExchange } from "./volume_exchange.ts";

/** The share of gossiped heads that are lost. */
const LOST = 0.3;
const DIAL_MS = 30;

export interface OverlayStreamsOptions {
  readonly network: Network;
  readonly links: readonly Link[];
  /** The most neighbours of a holder. */
  readonly degree: number;
  random(): number;
  exchange(link: Link, onEnded: (isDone: boolean) => void): VolumeExchange;
}

interface Holder {
  readonly key: string;
  readonly schedule: StreamSchedule;
  /** The number of its own last record. */
  written: number;
}

interface Stream {
  exchange?: VolumeExchange;
}

/** The streams of the volume, as each node's StreamSchedule opens and closes them. */
export class OverlayStreams {
  readonly #options: OverlayStreamsOptions;
  readonly #holders = new Map<SimulatedNode, Holder>();
  readonly #streams = new Map<Link, Stream>();

  constructor(options: OverlayStreamsOptions) {
    this.#options = options;
  }

  /** Ends the streams that may not be any more, and tells each node which holders it sees. */
  async renew(nodes: readonly SimulatedNode[]): Promise<void> {
    for (const link of [...this.#streams.keys()]) if (!link.isForVolume) await this.#close(link);
    for (const node of nodes) {
      const keys = this.#reachedBy(node).filter(({ other }) => node.exchangesWith(other))
        .map(({ other }) => this.#holder(other).key);
      this.#holder(node).schedule.setHolders({ keys }, this.#nowMs);
      this.moved(node);
    }
  }

  allowed(node: SimulatedNode): void {
    this.#holder(node).schedule.allowed();
  }

  /** Its copy may have something new. */
  moved(node: SimulatedNode): void {
    const { network, random } = this.#options;
    const holder = this.#holder(node);
    const { has, copy } = node;
    const written = copy.authors().get(copy.self.author)?.number ?? 0;
    const isLocal = written !== holder.written;
    holder.written = written;
    holder.schedule.changed({ has, isLocal }, this.#nowMs);
    for (const { link, other } of isLocal ? this.#reachedBy(node) : []) {
      if (!node.exchangesWith(other) || random() < LOST) continue;
      network.send(link, node, () => {
        this.#holder(other).schedule.gossiped(holder.key, has, this.#nowMs);
        this.look(other);
      });
    }
    this.look(node);
  }

  /** Does what its schedule says. */
  look(node: SimulatedNode): void {
    node.setTime(this.#nowMs);
    const { now, nextMs } = this.#holder(node).schedule.due(this.#nowMs);
    node.wakeMs = Math.max(nextMs, this.#nowMs + 0.01);
    for (const action of now) this.#act(node, action);
  }

  get #nowMs(): number {
    return this.#options.network.nowMs;
  }

  #act(node: SimulatedNode, action: Act): void {
    const { network, links } = this.#options;
    const other = this.#holders.keys().find((one) => this.#holder(one).key === action.peer)!;
    const link = links.find(({ ends }) => ends.includes(node) && ends.includes(other))!;
    const stream = this.#streams.get(link);
    if (action.act === "dial") return network.after(DIAL_MS, () => this.#dial(link, node, other));
    if (action.act === "exchange") return this.#exchange(link, node, other);
    if (action.act === "tell") {
      return network.send(link, node, () => {
        if (this.#streams.get(link) !== stream) return;
        this.#holder(other).schedule.heard(this.#holder(node).key, action.hint, this.#nowMs);
        this.look(other);
      });
    }
    if (stream?.exchange !== undefined) return;
    network.send(link, node, () => this.#streams.get(link) === stream ? this.#close(link) : undefined);
  }

  #dial(link: Link, node: SimulatedNode, other: SimulatedNode): void {
    if (!link.isForVolume) this.#holder(node).schedule.failed(this.#holder(other).key, this.#nowMs);
    else if (!this.#streams.has(link)) {
      this.#streams.set(link, {});
      for (const [one, peer] of [[node, other], [other, node]]) {
        this.#holder(one).schedule.opened(
          this.#holder(peer).key,
          { has: peer.has, told: one.has },
          this.#nowMs,
        );
      }
    }
    for (const end of link.ends) this.look(end);
  }

  async #close(link: Link): Promise<void> {
    const { exchange } = this.#streams.get(link)!;
    this.#streams.delete(link);
    const [a, b] = link.ends.map((end) => this.#holder(end));
    a.schedule.closed(b.key, this.#nowMs);
    b.schedule.closed(a.key, this.#nowMs);
    for (const end of link.ends) end.wakeMs = this.#nowMs;
    await exchange?.cut();
  }

  #exchange(link: Link, node: SimulatedNode, other: SimulatedNode): void {
    const stream = this.#streams.get(link)!;
    if (stream.exchange !== undefined) throw new Error("Two exchanges at once");
    const leader = this.#holder(node);
    const follower = this.#holder(other);
    const hint = { has: node.has, told: leader.schedule.toldWith(follower.key), lacks: false };
    const exchange = stream.exchange = this.#options.exchange(link, (isDone) => {
      stream.exchange = undefined;
      for (const end of link.ends) this.moved(end);
      leader.schedule.ended(follower.key, isDone ? other.has : undefined, this.#nowMs);
      follower.schedule.ended(leader.key, isDone ? node.has : undefined, this.#nowMs);
      for (const end of link.ends) this.look(end);
    });
    leader.schedule.began(follower.key, this.#nowMs);
    this.#options.network.send(link, node, async () => {
      if (exchange.isOver) return;
      follower.schedule.heard(leader.key, hint, this.#nowMs);
      follower.schedule.began(leader.key, this.#nowMs);
      await exchange.begin();
      this.look(other);
    });
  }

  #reachedBy(node: SimulatedNode): { link: Link; other: SimulatedNode }[] {
    return this.#options.links.filter(({ isUp, ends }) => isUp && ends.includes(node))
      .map((link) => ({ link, other: link.ends.find((end) => end !== node)! }));
  }

  #holder(node: SimulatedNode): Holder {
    return this.#holders.getOrInsertComputed(node, () => {
      const { degree, random } = this.#options;
      // By name, as the double of a node has its key.
      const key = createHash("sha256").update(node.name).digest("hex");
      const schedule = new StreamSchedule({
        self: key,
        random,
        overlayOf: (keys) => overlayOf(keys, degree),
      });
      return { key, schedule, written: 0 };
    });
  }
}
