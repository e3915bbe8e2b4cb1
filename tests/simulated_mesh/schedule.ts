import { Node } from "../../mesh/membership/testing/fixture.ts";
import type { Body, Role } from "../../mesh/membership/mod.ts";
import { workOf } from "../../mesh/replication/anti_entropy/volume_rights.ts";
import { shrunk } from "../../state/sync/testing/simulation.ts";
import { Random } from "../fuzz/random.ts";
import { allBecomeOne, changersBecomeOne, forgive, recover } from "./convergence.ts";
import { flush, forge, join, leave, lie, remove, say, work } from "./deeds.ts";
import { VOLUME } from "./simulated_node.ts";
import { type Joining, type Log, type Neglect, World } from "./world.ts";

/** What happens: each step decides by its own number alone what it does, so that others can be left out. */
export interface Schedule {
  readonly setup: number;
  readonly steps: readonly number[];
}

export interface Tested {
  /** As in `WorldOptions`. */
  readonly degree?: number;
  readonly neglects?: Neglect;
  readonly log?: Log;
}

export function scheduleOf(seed: number): Schedule {
  const random = new Random(seed);
  return {
    setup: random.below(2 ** 31),
    steps: Array.from({ length: 5 + random.below(25) }, () => random.below(2 ** 31)),
  };
}

/** Throws where honest members do not end with the same members and the same tree, or where something is lost. */
export async function simulate({ setup, steps }: Schedule, tested: Tested = {}): Promise<void> {
  const random = new Random(setup);
  const world = new World({ ...tested, random, nodes: nodesOf(random) });
  const copied = world.nodes.find(({ isHonest, number }) => !isHonest && number > 1);
  // Somebody has a copy of its home.
  if (copied && random.once(3)) {
    const { name, operations } = copied.member;
    const double = world.add(new Node(name, operations), false, copied);
    world.network.after(0, () => world.renewed(double));
  }
  await world.run(2000);
  for (const step of steps) {
    const random = new Random(step);
    await act(world, random);
    await world.run(random.pick([0, 50, 500, 5000]));
  }
  await end(world, random);
}

/** In quiet, all become one. */
export async function end(world: World, random: Random): Promise<void> {
  world.log("in quiet");
  for (const node of world.nodes) flush(world, node);
  await world.heal();
  await world.run(60_000);
  await recover(world, random);
  await changersBecomeOne(world);
  await forgive(world, random);
  await allBecomeOne(world);
}

/** Three to six; somebody has to tell the truth. */
function nodesOf(random: Random): Joining[] {
  const roles: Role[] = ["admin", "admin", "member", "member", "reader"];
  const nodes = Array.from({ length: 3 + random.below(4) }, () => ({
    role: random.pick(roles),
    isHonest: !random.once(4),
  }));
  return nodes.some(({ isHonest }) => isHonest)
    ? nodes
    : [{ role: "admin", isHonest: true }, ...nodes.slice(1)];
}

async function act(world: World, random: Random): Promise<void> {
  const node = random.pick(world.nodes);
  const other = random.pick(world.nodes);
  const common = { work: 14, part: 5, heal: 1, crash: 2, remove: 1, leave: 1, role: 1, join: 1, share: 1 };
  switch (random.weighted({ ...common, lie: node.isHonest ? 0 : 5, forge: node.isHonest ? 0 : 1 })) {
    case "work":
      return work(world, node, random);
    case "part": {
      const part = random.below(3);
      world.log(`${node.name} goes to part ${part}`);
      return await world.part(node, part);
    }
    case "heal":
      world.log("all meet");
      return await world.heal();
    case "crash":
      // A copy with forged records does not start again.
      if (!node.isHonest) return;
      world.log(`${node.name} crashes`);
      return await world.crash(node);
    case "remove":
      return node === other ? undefined : await remove(world, node, other);
    case "leave":
      return await leave(world, node);
    case "role": {
      const role = random.pick<Role>(["admin", "member", "reader", "relay"]);
      return await say(world, node, { kind: "role", member: other.key, role });
    }
    case "join":
      return await join(world, node, random.pick<Role>(["admin", "member", "reader"]));
    case "share": {
      const changes = node.shared?.id;
      if (changes === undefined) return;
      const some = world.nodes.filter(() => !random.once(3)).map(({ key }) => key);
      return await say(world, node, {
        kind: "share",
        volume: VOLUME,
        changes,
        name: "notes",
        isReadOnly: random.once(4),
        ...random.once(2) && { with: some },
      });
    }
    case "lie": {
      const counts = workOf(node.membership, other.key, node.authors);
      const more = counts.map(({ author, number }) => ({ author, number: number + 9 }));
      const bodies: Body[] = [
        { kind: "remove", member: other.key, counts },
        { kind: "remove", member: other.key, counts: [] },
        { kind: "role", member: other.key, role: random.pick<Role>(["admin", "reader"]) },
        { kind: "taken", member: other.key, counts: more },
        { kind: "merge" },
      ];
      return await lie(world, node, random.pick(bodies), random);
    }
    case "forge":
      return forge(world, node, other, random);
  }
}

/** Runs schedules; of the first that fails it finds few steps that fail as well, and says what happens in these. */
export async function simulateMany(first: number, count: number, tested: Tested = {}): Promise<void> {
  for (let seed = first; seed < first + count; seed++) {
    const schedule = scheduleOf(seed);
    if (await failure(schedule, tested) === undefined) continue;
    const steps = await shrunk(
      schedule.steps,
      async (steps) => await failure({ ...schedule, steps }, tested) !== undefined,
    );
    const script: string[] = [];
    const cause = await failure({ ...schedule, steps }, { ...tested, log: (line) => script.push(line) });
    throw new Error(`Seed ${seed}, ${steps.length} of its steps:\n${script.join("\n")}`, { cause });
  }
}

async function failure(schedule: Schedule, tested: Tested): Promise<unknown> {
  try {
    await simulate(schedule, tested);
    return undefined;
  } catch (thrown) {
    return thrown;
  }
}
