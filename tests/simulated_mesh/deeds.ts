import { NineError } from "../../9p/mod.ts";
import { type Body, type Operation, Operations, type Role, type Signer } from "../../mesh/membership/mod.ts";
import { workOf } from "../../mesh/replication/anti_entropy/volume_rights.ts";
import type { NodeId } from "../../state/tree/mod.ts";
import { operate } from "../../state/tree/testing/simulation.ts";
import type { Random } from "../fuzz/random.ts";
import type { SimulatedNode } from "./simulated_node.ts";
import type { World } from "./world.ts";

const NODES_MAX = 7;

/** Changes files. Not all of it is durable afterwards. */
export function work(world: World, node: SimulatedNode, random: Random): void {
  const { copy } = node;
  if (node.isHonest && node.rights?.isReader !== false || node.authors.length === 0) return;
  const below = (limit: number) => random.below(limit);
  for (let commits = 1 + random.below(2); commits > 0; commits--) {
    const line = operate(copy.tree, below, (things) => random.pick(things), world.tokens, new Set<NodeId>());
    copy.tree.commit();
    if (!line) continue;
    world.log(`${node.name}: ${line}`);
    const number = copy.journal.findLast(({ author }) => author === copy.self.author)?.number ?? 0;
    for (const token of line.match(/t\d+t/g) ?? []) node.words.push({ token, number });
  }
  if (!random.once(4)) flush(world, node);
}

/** What it has written so far is durable. */
export function flush(world: World, node: SimulatedNode): void {
  node.copy.flush();
  world.moved(node);
}

/** Says something to the mesh, if it may. */
export async function say(world: World, node: SimulatedNode, body: Body, signer?: Signer): Promise<void> {
  const written = attempt(world, node, () => node.member.write(body, signer));
  if (written.length === 0) return;
  const names = (_: string, value: unknown) => world.nodes.find(({ key }) => key === value)?.name ?? value;
  world.log(`${node.name} says ${JSON.stringify(body, names)}`);
  await world.said(node, written);
}

/** Puts another one out. What it wrote counts as far as it is here. */
export async function remove(
  world: World,
  node: SimulatedNode,
  { key }: SimulatedNode,
  signer?: Signer,
): Promise<void> {
  const counts = workOf(node.membership, key, node.authors);
  await say(world, node, { kind: "remove", member: key, counts }, signer);
}

/** Leaves the mesh, once those that are there know. */
export async function leave(world: World, node: SimulatedNode): Promise<void> {
  const counts = workOf(node.membership, node.key, node.authors);
  const written = attempt(world, node, () => node.member.write({ kind: "leave", counts }));
  if (written.length === 0) return;
  world.log(`${node.name} leaves`);
  node.hasLeft = true;
  await world.toldAtOnce(node, written);
}

/** Somebody new joins at that node. */
export async function join(world: World, node: SimulatedNode, role: Role): Promise<void> {
  if (world.nodes.length >= NODES_MAX) return;
  const name = `n${world.nodes.length + 1}`;
  const before = node.member.operations.size;
  const written = attempt(world, node, () => {
    const joined = world.add(node.member.join(name, role), node.isHonest);
    world.network.after(0, () => world.renewed(joined));
    return [...node.member.operations].slice(before);
  });
  if (written.length === 0) return;
  world.log(`${name} joins at ${node.name} as ${role}`);
  await world.said(node, written);
}

/** Says something as if it were some time ago, and what came since had never been. */
export async function lie(world: World, node: SimulatedNode, body: Body, random: Random): Promise<void> {
  const { member } = node;
  const present = member.operations;
  const past = [...present].slice(0, 1 + random.below(present.size));
  member.operations = new Operations();
  for (const { bytes } of past) member.operations.add(bytes);
  const written = attempt(world, node, () => member.write(body));
  member.operations = present;
  if (written.length === 0) return;
  world.log(`${node.name} says ${body.kind} as if it knew ${past.length} of ${present.size} operations`);
  for (const { bytes } of written) present.add(bytes);
  await world.said(node, written);
}

/** Has a record in another one's name, or one that follows none. */
export function forge(world: World, node: SimulatedNode, other: SimulatedNode, random: Random): void {
  const { copy } = node;
  const { author } = other.copy.self;
  const last = copy.authors().get(author);
  if (last === undefined || copy.journal.length > copy.durable) return;
  // With the other one's key it would be a valid fork. Only real copies can give way to one: see tests/mesh/membership/hostile.ts.
  const isInName = random.once(2) && other.key !== node.key;
  const inName = { author, number: last.number + 1, previous: last.hash, seen: [], key: undefined };
  copy.forge(copy.signed(isInName ? inName : { previous: new Uint8Array(32).fill(7) }));
  world.log(`${node.name} forges a record ${isInName ? `of ${other.name}` : "that follows none"}`);
  world.moved(node);
}

/** Nothing where it may not. */
function attempt(world: World, node: SimulatedNode, act: () => Operation[]): Operation[] {
  node.setTime(world.network.nowMs);
  try {
    return act();
  } catch (thrown) {
    if (!(thrown instanceof NineError) || !["EACCES", "ENOENT", "EPROTO"].includes(thrown.code)) throw thrown;
    return [];
  }
}
