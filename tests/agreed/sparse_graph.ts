/** The links of a mesh that is too large for all to have one with each other, and gossipsub on them. */
import { neighboursOf } from "../../mesh/network/overlay/mod.ts";
import { type Announcement, type Placement, placementOf } from "../../mesh/consensus/protocol/mod.ts";
import type { SimulatedNode, World } from "./world.ts";

/** A ring is the longest way round, and has no spare edge. */
const DEGREE = 2;

export class SparseGraph {
  /** How many messages of gossip get lost, beside `World.loss`. */
  gossipLoss = 0;
  /** How many messages the nodes have published. */
  published = 0;
  #neighbours = new Map<SimulatedNode, readonly string[]>();
  #placements = new Map<SimulatedNode, Placement>();

  constructor(readonly world: World) {}

  /** Chooses neighbours and placements anew, from the nodes that each one reaches. */
  renew(): void {
    const { nodes } = this.world;
    this.#neighbours = new Map();
    this.#placements = new Map();
    for (const node of nodes) {
      if (!node.replica) continue;
      const there = nodes.filter((other) => node.canReach(other));
      const neighbours = neighboursOf(node.name, there.map(({ name }) => name), DEGREE);
      this.#neighbours.set(node, neighbours);
      if (!this.#keeps(node)) continue;
      const placement = placementOf({
        own: node.name,
        keepers: nodes.filter((other) => other !== node && this.#keeps(other)).map(({ name }) => name),
        present: there.filter((other) => this.#keeps(other)).map((other) => ({
          key: other.name,
          isNeighbour: neighbours.includes(other.name),
        })),
        voters: node.replica.final.ledger.voters.map(({ member }) => member),
        neighboursAmong: (keys) => neighboursOf(node.name, keys, DEGREE),
      });
      this.#placements.set(node, placement);
      node.replica.place(placement);
    }
  }

  hasStream(a: SimulatedNode, b: SimulatedNode): boolean {
    const needs = (from: SimulatedNode, to: SimulatedNode) =>
      this.#neighbours.get(from)?.includes(to.name) ||
      this.#placements.get(from)?.streams.has(to.name);
    return this.#keeps(a) && this.#keeps(b) && Boolean(needs(a, b) || needs(b, a));
  }

  publish(node: SimulatedNode, announcement: Announcement): void {
    this.published++;
    this.#forward(node, announcement, new Set([node]));
  }

  /** Unlike those of a stream, messages overtake each other. */
  #forward(from: SimulatedNode, announcement: Announcement, seen: Set<SimulatedNode>): void {
    const { world, world: { random } } = this;
    for (const to of world.nodes) {
      if (!this.#neighbours.get(from)?.includes(to.name) || !this.#keeps(to)) continue;
      if (random.chance(world.loss) || random.chance(this.gossipLoss)) continue;
      world.after(Math.max(0, to.pausedUntil - world.now) + 1 + random.below(world.delayMs), () => {
        if (seen.has(to) || !from.canReach(to)) return;
        seen.add(to);
        to.act((replica) => replica.hear(from.name, announcement) && this.#forward(to, announcement, seen));
      });
    }
  }

  #keeps({ name }: SimulatedNode): boolean {
    return this.world.roles.get(name) !== "relay";
  }
}
