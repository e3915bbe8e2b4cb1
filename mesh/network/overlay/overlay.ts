import type { LinkState, LinkStates } from "./link_states.ts";
import { neighboursOf } from "./neighbours.ts";

export interface OverlayOptions {
  readonly own: string;
  readonly degree: number;
  /** How long a member still counts as there after the graph has lost it. */
  readonly holdMs: number;
  /** How long a link that is not wanted is kept after its last use. */
  readonly lingerMs: number;
  /** How long a member must have been chosen in the place of an absent one before it is wanted. */
  readonly settleMs: number;
  readonly states: LinkStates<LinkState>;
}

/** This node's own connections. */
export interface OwnLinks {
  readonly links: ReadonlySet<string>;
  /** Whether this node has an address that every network reaches. */
  readonly isOpen: boolean;
}

export interface Plan {
  /** The members that are there. */
  readonly there: ReadonlySet<string>;
  /** The members to keep a link with, or to dial: the neighbours, relays, bridges, and absent members that would be neighbours. */
  readonly wanted: ReadonlySet<string>;
  /** A hold time or a settling time runs, so the plan changes by itself. */
  readonly isHolding: boolean;
}

/** The public relays that a node behind a router keeps a link with. */
const RELAYS = 2;
/** In a beat, the chance that a node with links dials an absent member, if as many are absent as there. */
const SWEEP_CHANCE = 0.5;

/**
 * Decides who is there, and with whom this node keeps a link.
 *
 * 1. A member is there if the graph of links reaches it.
 * 2. A member that the graph loses is there for `holdMs` more. It may have lost all its neighbours, or this node its own, and
 *    new ones are found in that time. This does not hold for a member whose wanted link with this node has ended: that one was checked.
 * 3. The neighbours are a function of the members that are there. While records arrive, that choice changes with each one. So a
 *    node that has a link dials a stand-in for an absent member only when the choice has lasted `settleMs`.
 * 4. An absent member is dialled by the nodes that would be its neighbours if all were there, and now and then by any other
 *    (`sweep`). So partitions heal, and the dials at one absent member do not grow with the mesh.
 * 5. Any other link is ended by the node that has dialled it, unless it is a bridge: the only path to its member (`prune`).
 */
export class Overlay {
  readonly #options: OverlayOptions;
  #members: ReadonlySet<string> = new Set();
  /** The neighbours if all members were there. */
  #ideal: readonly string[] = [];
  #links: ReadonlySet<string> = new Set();
  #reached: ReadonlySet<string> = new Set();
  /** When the graph lost a member that is still held. */
  readonly #heldSinceMs = new Map<string, number>();
  /** When a wanted link of this node ended, for `holdMs`. */
  readonly #unlinkedMs = new Map<string, number>();
  /** The wanted members, without the bridges. */
  #wanted: ReadonlySet<string> = new Set();
  /** Since when each member is chosen as a neighbour. */
  #chosenMs = new Map<string, number>();
  readonly #bridges = new Set<string>();
  /** When each link was last wanted or used. */
  readonly #neededMs = new Map<string, number>();

  constructor(options: OverlayOptions) {
    this.#options = options;
  }

  /** Sets the other members. */
  allow(members: ReadonlySet<string>): void {
    this.#members = members;
    this.#ideal = neighboursOf(this.#options.own, members, this.#options.degree);
  }

  plan({ links, isOpen }: OwnLinks, nowMs: number): Plan {
    const { own, degree, states } = this.#options;
    const reached = states.reached(own, links);
    this.#hold(links, reached, nowMs);
    const there = new Set([...reached, ...this.#heldSinceMs.keys()].filter((key) => this.#members.has(key)));
    const chosen = neighboursOf(own, there, degree);
    const settled = this.#settle(chosen, links, nowMs);
    const relays = isOpen ? [] : [...there].filter((key) => states.get(key)?.isOpenRelay);
    const absent = this.#ideal.filter((key) => !there.has(key));
    this.#wanted = new Set([...settled, ...neighboursOf(own, relays, RELAYS), ...absent]);
    for (const key of links) this.#neededMs.getOrInsert(key, nowMs);
    for (const kept of [this.#neededMs, this.#bridges]) {
      for (const key of kept.keys()) if (!links.has(key)) kept.delete(key);
    }
    const isHolding = this.#heldSinceMs.size > 0 || settled.length < chosen.length;
    return { there, wanted: this.#wanted.union(this.#bridges), isHolding };
  }

  /** Keeps a link that was made for a stream. */
  use(key: string, nowMs: number): void {
    if (this.#neededMs.has(key)) this.#neededMs.set(key, nowMs);
  }

  /** Called each beat, with the links that this node has dialled. Returns those to end, and whether the plan has changed. */
  prune(dialled: Iterable<string>, nowMs: number): { spare: Set<string>; hasChanged: boolean } {
    const { own, states, lingerMs } = this.#options;
    const spare = new Set<string>();
    let hasChanged = false;
    for (const key of dialled) {
      if (this.#wanted.has(key)) this.use(key, nowMs);
      if (nowMs - (this.#neededMs.get(key) ?? nowMs) <= lingerMs) continue;
      const others = [...this.#links].filter((other) => other !== key && !spare.has(other));
      const isBridge = !states.reached(own, others).has(key);
      if (isBridge === this.#bridges.has(key)) {
        if (!isBridge) spare.add(key);
        continue;
      }
      // A former bridge is ended a beat later, when its streams have moved.
      if (!this.#bridges.delete(key)) this.#bridges.add(key);
      hasChanged = true;
    }
    return { spare, hasChanged };
  }

  /**
   * The absent members to dial once, beside the wanted ones. Called each beat, with those that can be dialled now, and the
   * number of dials in progress. A node without any link dials `degree` at a time.
   */
  sweep(absent: readonly string[], dialling: number, random: () => number): string[] {
    const chance = SWEEP_CHANCE * Math.min(1, absent.length / (this.#reached.size + 1));
    const count = this.#links.size === 0 ? this.#options.degree - dialling : Number(random() < chance);
    const left = [...absent];
    const picked = [] as string[];
    while (picked.length < count && left.length > 0) {
      picked.push(...left.splice(Math.floor(random() * left.length), 1));
    }
    return picked;
  }

  #settle(chosen: readonly string[], links: ReadonlySet<string>, nowMs: number): string[] {
    this.#chosenMs = new Map(chosen.map((key) => [key, this.#chosenMs.get(key) ?? nowMs]));
    return chosen.filter((key) =>
      links.size === 0 || links.has(key) || this.#ideal.includes(key) ||
      nowMs - this.#chosenMs.get(key)! >= this.#options.settleMs
    );
  }

  #hold(links: ReadonlySet<string>, reached: ReadonlySet<string>, nowMs: number): void {
    const { holdMs } = this.#options;
    for (const key of this.#links) {
      if (!links.has(key) && this.#wanted.has(key)) this.#unlinkedMs.set(key, nowMs);
    }
    for (const [key, ms] of this.#unlinkedMs) if (nowMs - ms >= holdMs) this.#unlinkedMs.delete(key);
    for (const key of this.#reached) {
      if (!reached.has(key) && !this.#unlinkedMs.has(key)) this.#heldSinceMs.set(key, nowMs);
    }
    for (const [key, ms] of this.#heldSinceMs) {
      if (reached.has(key) || nowMs - ms >= holdMs) this.#heldSinceMs.delete(key);
    }
    this.#links = links;
    this.#reached = reached;
  }
}
