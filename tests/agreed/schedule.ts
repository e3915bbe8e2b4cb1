/** One seeded life of a mesh: clients and faults for some seconds, then calm, in which everything must become final. */
import assert from "node:assert/strict";
import { isLie, toleranceOf, type Vote, VOTERS_MAX } from "../../mesh/consensus/finality/mod.ts";
import { Clients } from "./clients.ts";
import type { Operation } from "./history.ts";
import { makeLiar } from "./liar.ts";
import { SparseGraph } from "./sparse_graph.ts";
import { formedWorld, type SimulatedNode, type World } from "./world.ts";

const CALM_MS = 600_000;

export interface Lived {
  /** Absent where a new era began, as no promise spans that. */
  readonly operations: Operation[] | undefined;
  readonly counts: Record<string, number>;
}

/** Throws where an invariant breaks. `extraLiars` go beyond what the voters can bear, to show that this is noticed. */
export function runSchedule(seed: number, extraLiars = 0): Lived {
  const voters = 1 + seed % VOTERS_MAX;
  const world = formedWorld(seed, voters, voters + (voters < 4 || voters < 7 && seed % 3 === 0 ? 1 : 0));
  return new Schedule(world, voters).run(extraLiars);
}

/** The same on a ring of up to 12 nodes with lossy gossip, of which some may be relays or know no gossip. */
export function runSparseSchedule(seed: number): Lived {
  const voters = 1 + seed % VOTERS_MAX;
  const world = formedWorld(seed, voters, voters + 5);
  const graph = world.graph = new SparseGraph(world);
  graph.gossipLoss = world.pick([0, 0, 0.3, 1]);
  // The first node after the voters may be nominated.
  for (const { name } of world.nodes.slice(voters + 1)) {
    if (world.random.chance(0.2)) world.setRole(name, "relay");
  }
  world.relink();
  return new Schedule(world, voters).run(0);
}

class Schedule {
  readonly #clients: Clients;
  readonly #counts: Record<string, number> = {};
  readonly #faulty = new Set<SimulatedNode>();
  readonly #stormMs: number;
  /** The numbers of voters that the mesh can come to have by an admin's change. */
  readonly #sizes: number[];

  constructor(readonly world: World, readonly voters: number) {
    this.#clients = new Clients(world);
    this.#stormMs = world.pick([100, 1500, 6000]);
    this.#sizes = [voters];
  }

  run(extraLiars: number): Lived {
    const { world, world: { random, nodes } } = this;
    const first = nodes[0].replica!.final;
    [world.delayMs, world.loss] = [world.pick([3, 3, 40, 900]), world.pick([0, 0, 0.05, 0.3])];
    if (random.chance(0.25)) this.#changeVoters();
    this.#chooseFaulty(extraLiars);
    for (const node of nodes) if (!this.#faulty.has(node)) watchVotes(node);
    const theme = random.below(5);
    for (let left = 3 + random.below(4); left > 0; left--) {
      this.#sometime("requests", () => this.#clients.act(world.pick(this.#honest), theme));
    }
    for (let left = random.below(5); left > 0; left--) this.#fault();
    if (this.#faulty.size === 0 && random.chance(0.05)) {
      this.#sometime("eras", () => world.reset(world.pick(this.#keepers), 2000));
    }
    world.run(this.#stormMs);
    this.#calm();

    const { era, height, ledger } = this.#honest[0].replica!.final;
    this.#counts.heights = height - first.height;
    this.#counts.convictions = ledger.all("chains").filter(([, { hasLied }]) => hasLied).length;
    if (era.number === 0) assert.ok(this.#clients.starts <= 1, "A job was started twice");
    return { operations: era.number === 0 ? this.#clients.operations : undefined, counts: this.#counts };
  }

  get #honest(): SimulatedNode[] {
    return this.#keepers.filter(({ tamper }) => !tamper);
  }

  get #keepers(): SimulatedNode[] {
    return this.world.nodes.filter(({ name }) => this.world.roles.get(name) !== "relay");
  }

  #changeVoters(): void {
    const { world, voters, world: { nodes, random } } = this;
    const adds = nodes.length > voters && (voters === 1 || random.chance(0.6));
    const member = nodes[adds ? voters : random.below(voters)].name;
    this.#sizes.push(voters + (adds ? 1 : -1));
    this.#sometime(
      "changes of voters",
      () => world.pick(this.#keepers).submit({ kind: adds ? "nominate" : "dismiss", member }),
    );
  }

  #chooseFaulty(extraLiars: number): void {
    const { world, world: { random } } = this;
    const bearable = Math.min(...this.#sizes.map((size) => toleranceOf(size).lying));
    const count = extraLiars > 0 ? bearable + extraLiars : Math.min(bearable, random.below(4));
    // The first voter leads, which is where a fault does most.
    const pick = () => world.nodes[random.chance(0.4) ? 0 : random.below(this.voters)];
    while (this.#faulty.size < count) this.#faulty.add(pick());
    for (const node of this.#faulty) {
      if (extraLiars > 0 || random.chance(0.6)) this.#lie(node);
      else this.#restore(node, random.chance(0.3));
    }
    // A copy knows that it is one, so three voters bear it too.
    if (count === 0 && !this.#sizes.includes(1) && random.chance(0.2)) this.#restore(pick(), true);
  }

  #lie(node: SimulatedNode): void {
    makeLiar(node);
    this.#sometime("liars", () => {
      const { fence = 1, renewal = 0 } = node.replica?.final.ledger.get("leases", "lock/l") ?? {};
      node.submit({ kind: "expire", name: "lock/l", fence, renewal });
    });
  }

  #restore(node: SimulatedNode, isNoticed: boolean): void {
    this.#faulty.add(node);
    let backup = [...node.journal];
    this.world.after(this.world.random.below(this.#stormMs), () => backup = [...node.journal]);
    this.#sometime(isNoticed ? "restored copies" : "silent rollbacks", () => {
      node.crash();
      node.journal = isNoticed ? [...backup, { kind: "forgotten" }] : backup;
      node.start();
    });
  }

  #fault(): void {
    const { world, world: { random, nodes } } = this;
    const node = world.pick(nodes);
    const ms = random.below(this.#stormMs);
    const kind = random.below(6);
    if (kind === 0) return this.#sometime("pauses", () => node.pausedUntil = world.now + ms);
    if (kind === 1) return this.#sometime("slow disks", () => node.diskMs = 1500);
    if (kind < 4) {
      return this.#sometime("crashes", () => {
        node.crash();
        world.after(kind === 2 ? 1 : ms, () => node.start());
      });
    }
    // Halves, thirds, or halves with nodes that reach both.
    const sides = world.pick([[1, 2], [1, 2, 4], [1, 2, 3]]);
    this.#sometime("partitions", () => {
      for (const one of nodes) one.sides = one.tamper ? 7 : world.pick(sides);
      world.relink();
    });
  }

  /** Liars fall silent. All others reach each other, and must finish without them. */
  #calm(): void {
    const { world } = this;
    const honest = this.#honest;
    world.delayMs = 2;
    world.loss = 0;
    for (const node of world.nodes) {
      node.sides = node.tamper ? 0 : 1;
      node.diskMs = 1;
    }
    for (const node of honest) node.start();
    let isAnswered = false;
    const reader = honest.find((node) => !this.#faulty.has(node)) ?? honest[0];
    this.#clients.read(reader, () => isAnswered = true);
    const isFinal = () =>
      isAnswered &&
      honest.every(({ replica }) =>
        replica!.hasEra && replica!.provisional === replica!.final.ledger &&
        replica!.final.height === reader.replica!.final.height &&
        !replica!.final.ledger.get("leases", "lock/l")
      );
    const hasLiars = honest.length < this.#keepers.length;
    // A node that dies while it begins an era may take the era's state with it.
    const mayStick = this.#counts.eras > 0 && this.#counts.crashes > 0 ||
      this.#sizes.some((size) => this.#faulty.size > toleranceOf(size).away && (size > 2 || hasLiars));
    world.run(mayStick ? 20_000 : CALM_MS);
    if (mayStick && !isFinal()) {
      this.#count("eras");
      world.reset(reader);
      world.run(CALM_MS);
    }
    assert.ok(isFinal(), "Not everything became final");
    if (mayStick) return;
    for (const { name, replica } of honest) {
      assert.ok((replica!.drain().wake ?? Infinity) > world.now + CALM_MS, `${name} does not come to rest`);
    }
  }

  #sometime(what: string, act: () => void): void {
    this.#count(what);
    this.world.after(this.world.random.below(this.#stormMs), act);
  }

  #count(what: string): void {
    this.#counts[what] = (this.#counts[what] ?? 0) + 1;
  }
}

/** An honest node never sends two votes that exclude each other, however it crashes. */
function watchVotes(node: SimulatedNode): void {
  const sent: { era: string; vote: Vote }[] = [];
  let last: unknown;
  node.onSend = (message) => {
    if (message.kind !== "votes" || message === last) return;
    const { era, votes } = last = message;
    for (const vote of votes) {
      if (vote.member !== node.name || sent.some((other) => other.vote === vote)) continue;
      assert.ok(
        !sent.some((other) => other.era === era && isLie(other.vote, vote)),
        "An honest voter has lied",
      );
      sent.push({ era, vote });
    }
  };
}
