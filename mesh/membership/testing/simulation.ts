import assert from "node:assert/strict";
import { NineError } from "../../../9p/mod.ts";
import type { Random } from "../../../tests/fuzz/random.ts";
import { Node, PAPER, signerNamed, textOf } from "./fixture.ts";
import type { Body } from "../bodies.ts";
import { signOperation } from "../encoding.ts";
import { Operations } from "../operations.ts";
import { ROLES } from "../rules/bases.ts";
import type { Operation } from "../types.ts";

const NODES_MAX = 9;

/** A simulated mesh with partitions and dishonest members. */
export class World {
  readonly #random: Random;
  readonly #log: string[] = [];
  readonly honest: Node[] = [];
  readonly liars: Node[] = [];
  /** The partition of each node: nodes of the same number reach each other. */
  readonly #part = new Map<Node, number>();

  constructor(random: Random) {
    this.#random = random;
    const founder = new Node("n0").found();
    this.#place(founder, random.once(3));
    for (let i = 1 + random.below(3); i > 0; i--) {
      this.#place(
        founder.join(`n${this.#all.length}`, random.pick(["admin", "admin", "member", "reader"])),
        random.once(3),
      );
    }
    // At least one node must be honest.
    if (this.honest.length === 0) this.#place(founder.join(`n${this.#all.length}`), false);
  }

  get log(): string {
    return this.#log.join("\n");
  }

  get #all(): Node[] {
    return [...this.honest, ...this.liars];
  }

  step(): void {
    const node = this.#random.pick(this.#all);
    const isLiar = this.liars.includes(node);
    const what = this.#random.weighted({
      write: 10,
      meet: 12,
      hint: 4,
      part: 2,
      join: 3,
      lie: isLiar ? 14 : 0,
    });
    this.#log.push(`${node.name}${isLiar ? " (liar)" : ""} ${what}`);
    if (what === "part") this.#part.set(node, this.#random.below(3));
    else if (what === "lie") this.#lie(node);
    else if (what === "join") this.#join(node);
    else if (what === "write") this.#write(node, this.#body(node));
    else {
      const others = this.#all.filter((other) =>
        other !== node && this.#part.get(other) === this.#part.get(node)
      );
      if (others.length === 0) return;
      const other = this.#random.pick(others);
      if (what === "meet") this.#exchange(node, other, [node.operations.hello()]);
      else this.#exchange(node, other, node.operations.tell([this.#random.pick([...node.operations])]));
    }
  }

  /** Ends all partitions and all loss of messages. */
  heal(): void {
    const [hub, ...others] = this.honest;
    for (let round = 0; round < 2; round++) {
      for (const node of [...others, ...this.liars]) {
        this.#exchange(node, hub, [node.operations.hello()], false);
      }
    }
  }

  /** The founder or the recovery key removes the liars: nobody is senior to these. */
  recover(): void {
    const founder = this.honest.find(({ name }) => name === "n0");
    const role = founder && this.#random.once(2)
      ? founder.operations.membership.members.get(founder.key)
      : undefined;
    const isByFounder = role?.role === "admin" && role.removed === undefined;
    const node = isByFounder && founder ? founder : this.#random.pick(this.honest);
    for (const liar of this.liars) {
      this.#log.push(`${node.name} removes ${liar.name}${isByFounder ? "" : " with the key on paper"}`);
      const own = [...node.operations].filter(({ author }) => author === liar.key);
      const last = own.length > 0 && this.#random.once(2) ? this.#random.pick(own).id : undefined;
      const removal: Body = { kind: "remove", member: liar.key, counts: [], ...last ? { last } : {} };
      node.write(removal, isByFounder ? node.signer : PAPER);
    }
  }

  lie(): void {
    this.#lie(this.#random.pick(this.liars));
  }

  /** Makes a dishonest operation. */
  #lie(node: Node): void {
    const all = [...node.operations];
    if (this.#random.once(4)) {
      // Signed by a key that is no member.
      const { author: _, ...likeAnother } = this.#random.pick(all);
      const forged = signOperation({ ...likeAnother, body: { kind: "merge" } }, signerNamed("stranger"));
      for (const other of this.honest) {
        const { added } = other.operations.receive(node.operations.tell([forged])[0]);
        assert.deepEqual(added, []);
      }
      return;
    }
    // Backdated: written on an earlier state, ignoring all later operations.
    const present = node.operations;
    node.operations = new Operations();
    for (const { bytes } of all.slice(0, 1 + this.#random.below(all.length))) node.operations.add(bytes);
    const written: Operation[] = [];
    for (let i = this.#random.once(8) ? 20 : 2; i > 0; i--) {
      written.push(...this.#write(node, this.#body(node)));
    }
    node.operations = present;
    for (const { bytes } of written) node.operations.add(bytes);
  }

  #write(node: Node, body: Body): Operation[] {
    this.#log.push(
      `  ${JSON.stringify(body, (_, value) => this.#all.find(({ key }) => key === value)?.name ?? value)}`,
    );
    try {
      return node.write(body);
    } catch (thrown) {
      if (thrown instanceof NineError && ["EACCES", "ENOENT", "EPROTO"].includes(thrown.code)) return [];
      throw thrown;
    }
  }

  #join(node: Node): void {
    if (this.#all.length >= NODES_MAX) return;
    try {
      const joined = node.join(
        `n${this.#random.below(NODES_MAX)}-${this.#all.length}`,
        this.#random.pick(ROLES),
      );
      this.#place(joined, this.liars.includes(node));
    } catch (thrown) {
      if (!(thrown instanceof NineError) || thrown.code !== "EACCES") throw thrown;
    }
  }

  #place(node: Node, isLiar: boolean): void {
    (isLiar ? this.liars : this.honest).push(node);
    this.#part.set(node, 0);
  }

  /** Some messages are lost, and some come twice. */
  #exchange(a: Node, b: Node, messages: Uint8Array[], isLossy = true): void {
    const queue = messages.map((message): [Node, Uint8Array] => [b, message]);
    for (let count = 0; queue.length > 0; count++) {
      assert.ok(count < 1000, "The exchange has no end");
      const at = isLossy && this.#random.once(4) ? this.#random.below(queue.length) : 0;
      const [[to, message]] = isLossy && this.#random.once(20) ? [queue[at]] : queue.splice(at, 1);
      if (isLossy && this.#random.once(10)) continue;
      const { replies } = to.operations.receive(message);
      queue.push(...replies.map((reply): [Node, Uint8Array] => [to === a ? b : a, reply]));
    }
  }

  #body(node: Node): Body {
    const random = this.#random;
    const member = random.pick(this.#all).key;
    const { volumes } = node.operations.membership;
    const share = random.pick([...volumes.keys(), undefined]);
    const counts = [{ author: "-----------", number: random.below(100) }];
    const bodies: Body[] = [
      { kind: "remove", member, counts },
      {
        kind: "role",
        member,
        role: random.pick(ROLES),
        ...random.once(3) ? { instead: node.operations.heads[0] } : {},
      },
      { kind: "rename", member, name: `n${random.below(4)}` },
      { kind: "taken", member, counts },
      { kind: "merge" },
      { kind: "share", volume: "v", name: random.pick(["notes", "photos"]), isReadOnly: random.once(2) },
      { kind: "volume-keys", keys: [{ key: random.pick(this.#all).key }] },
      { kind: "invite", key: member, role: random.pick(ROLES), expires: 2 ** 32, uses: 1 },
    ];
    if (random.once(20)) bodies.push({ kind: "leave", counts });
    if (share) {
      bodies.push(
        { kind: "unshare", share },
        { kind: "copy", share, isHeld: random.once(2) },
        { kind: "share", volume: "v", changes: share, name: "other", with: [member], isReadOnly: false },
      );
    }
    return random.pick(bodies);
  }
}

/** Throws if the honest nodes do not converge. */
export function simulate(random: Random): void {
  const world = new World(random);
  try {
    for (let steps = 10 + random.below(60); steps > 0; steps--) world.step();
    world.heal();
    compare(world.honest);
    world.recover();
    world.heal();
    const text = compare(world.honest);
    const { members } = world.honest[0].operations.membership;
    for (const { key, name } of world.liars) {
      assert.ok(members.get(key)?.removed !== undefined || !members.has(key), name);
    }
    // Nothing that removed members add may change the membership.
    for (let steps = 10; steps > 0; steps--) if (world.liars.length > 0) world.lie();
    world.heal();
    assert.equal(compare(world.honest), text);
    assert.equal(textOf(inAnyOrder(world.honest[0].operations, random)), text);
  } catch (thrown) {
    throw new Error(`Seed ${random.seed}:\n${world.log}`, { cause: thrown });
  }
}

function compare(nodes: readonly Node[]): string {
  const texts = nodes.map(({ operations }) => textOf(operations));
  for (const text of texts) assert.equal(text, texts[0]);
  return texts[0];
}

/** The same operations on a node that gets them one by one. */
function inAnyOrder(operations: Operations, random: Random): Operations {
  const left = [...operations];
  const other = new Operations(operations.membership.id);
  while (left.length > 0) {
    const [next] = left.splice(random.below(left.length), 1);
    for (const message of operations.tell([next])) other.receive(message);
  }
  return other;
}
