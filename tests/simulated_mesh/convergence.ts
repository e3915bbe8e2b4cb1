import assert from "node:assert/strict";
import { PAPER, textOf } from "../../mesh/membership/testing/fixture.ts";
import { type Key, type Membership, Operations } from "../../mesh/membership/mod.ts";
import { linesOf } from "../../state/tree/testing/fixture.ts";
import { indexTree } from "../../state/tree/mod.ts";
import { checkShape } from "../../state/tree/testing/simulation.ts";
import type { Random } from "../fuzz/random.ts";
import { remove, say } from "./deeds.ts";
import { type SimulatedNode, VOLUME } from "./simulated_node.ts";
import type { World } from "./world.ts";

/** After so long in quiet nothing more comes. */
const QUIET_MS = 12 * 3600_000;

/** Honest nodes that take themselves for members, without removed ones that have nobody to hear it from. */
function membersOf(world: World): SimulatedNode[] {
  const members = world.honest.filter(({ isIn }) => isIn);
  const inTouchWith = (first: readonly SimulatedNode[]) => {
    const found = new Set(first);
    for (const one of found) {
      for (const other of members) if (one.allows(other) || other.allows(one)) found.add(other);
    }
    return members.filter((node) => found.has(node));
  };
  if (inTouchWith(members.slice(0, 1)).length === members.length) return members;
  const { membership } = unionOf(members);
  return inTouchWith(members.filter(({ key }) => isMember(membership, key)));
}

function unionOf(nodes: readonly SimulatedNode[]): Operations {
  const union = new Operations();
  for (const { member: { operations } } of nodes) {
    for (const { bytes } of operations) union.add(bytes, operations);
  }
  return union;
}

/** With the key on paper those who lied are put out. */
export async function recover(world: World, random: Random): Promise<void> {
  const members = membersOf(world);
  if (members.length === 0) return;
  const by = random.pick(members);
  for (const node of world.nodes) {
    if (!node.isHonest && !by.membership.members.get(node.key)?.removed) await remove(world, by, node, PAPER);
  }
}

/** With the key on paper all that are left may write again. */
export async function forgive(world: World, random: Random): Promise<void> {
  const members = membersOf(world);
  if (members.length === 0) return;
  const by = random.pick(members);
  for (const { key } of members) {
    const role = by.membership.members.get(key)?.role;
    if (role === "reader" || role === "relay") {
      await say(world, by, { kind: "role", member: key, role: "member" }, PAPER);
    }
  }
  const changes = by.shared?.id;
  if (changes === undefined) return;
  await say(world, by, { kind: "share", volume: VOLUME, changes, name: "notes", isReadOnly: false }, PAPER);
}

/** Goes on until it is so, in quiet. */
async function simulateUntil(world: World, what: string, isSo: () => boolean): Promise<void> {
  for (let ms = 2000; !isSo(); ms *= 2) {
    assert.ok(ms < QUIET_MS, what);
    await world.run(ms);
  }
}

/** All that may change the volume have the same, and readers lack nothing of it. */
export async function changersBecomeOne(world: World): Promise<void> {
  await simulateUntil(world, "Those that may write stay different, or a reader lacks something", () => {
    const members = membersOf(world);
    const first = members.find(({ rights, key }) => rights?.changers.has(key));
    if (first === undefined) return true;
    return members.every((node) => {
      if (!node.exchangesWith(first)) return true;
      if (node.rights?.changers.has(node.key)) return node.has === first.has;
      const here = new Map(node.authors.map(({ author, number }) => [author, number]));
      return first.authors.every(({ author, number }) => (here.get(author) ?? 0) >= number);
    });
  });
}

/** All honest members see the same members and the same tree, and nothing is lost that counts. */
export async function allBecomeOne(world: World): Promise<void> {
  const stateOf = ({ has, member }: SimulatedNode) => `${has} ${[...member.operations.heads].sort()}`;
  const isOne = () => new Set(membersOf(world).map(stateOf)).size <= 1;
  await simulateUntil(world, "Members stay different", isOne);
  if (membersOf(world).length === 0) return;
  const truth = unionOf(membersOf(world));
  const remaining = world.honest.filter(({ key, hasLeft }) => !hasLeft && isMember(truth.membership, key));
  const [first] = remaining;
  const text = textOf(truth);
  const tree = treeOf(first);
  for (const node of remaining) {
    assert.equal(textOf(node.member.operations), text, `${node.name} sees another mesh`);
    assert.deepEqual(treeOf(node), tree, `${node.name} and ${first.name} show other trees`);
  }
  checkShape(first.copy.tree);
  checkWords(world, first);
}

/** Where whoever let it in had no right to, it never was one. */
function isMember({ members }: Membership, key: Key): boolean {
  const member = members.get(key);
  return member !== undefined && member.removed === undefined;
}

function treeOf({ copy }: SimulatedNode): string[] {
  return linesOf(indexTree(copy.tree.index), true);
}

/** What honest members wrote is there, and of removed ones what counts, and nothing that they could not write any more. */
function checkWords(world: World, { copy, membership }: SimulatedNode): void {
  for (const { name, words, copy: { self: { author } }, key, hasLeft } of world.nodes) {
    if (!hasLeft && isMember(membership, key)) continue;
    const here = copy.authors().get(author)?.number ?? 0;
    assert.ok(here <= (world.taken.get(author) ?? 0), `${name} could not write record ${here} any more`);
    for (const { token, number } of words) if (number > here) world.tokens.unmade(token);
  }
  world.tokens.check(copy.tree);
}
