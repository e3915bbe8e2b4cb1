import { createHash } from "node:crypto";
import type { Body } from "../bodies.ts";
import { admit, invite, joinRequest } from "../invitation.ts";
import { recoverySigner, recoveryText } from "../recovery_key.ts";
import { type Signer, signerOf } from "../key.ts";
import { Operations } from "../operations.ts";
import type { Key, Operation, Role } from "../types.ts";

/** 16 bytes that are always the same for a name. */
export function secretOf(name: string): Uint8Array {
  return new Uint8Array(createHash("sha256").update(name).digest().subarray(0, 16));
}

const signers = new Map<string, Signer>();

export function signerNamed(name: string): Signer {
  const secret = () => new Uint8Array(createHash("sha256").update(`member ${name}`).digest());
  return signers.getOrInsertComputed(name, () => signerOf(secret()));
}

export const PAPER = recoverySigner(recoveryText(secretOf("paper")));
const YEAR = 365 * 86_400;

/** A node of a mesh, without network and disk. */
export class Node {
  readonly signer: Signer;
  operations: Operations;
  /** Seconds since 1970. */
  time = 1_800_000_000;

  constructor(readonly name: string, mesh?: Operations) {
    this.signer = signerNamed(name);
    this.operations = new Operations();
    if (mesh) { for (const { bytes } of mesh) this.operations.add(bytes, mesh); }
  }

  get key(): Key {
    return this.signer.key;
  }

  /** The members' names and roles, as this node sees them. */
  get members(): string {
    return [...this.operations.membership.members.values()]
      .flatMap(({ name, role, removed }) => removed ? [] : [`${name}:${role}`]).join(" ");
  }

  write(body: Body, signer = this.signer): Operation[] {
    return this.operations.write(body, signer, this.time++);
  }

  found(): this {
    this.write({ kind: "found", name: "lab", founder: this.name, recovery: PAPER.key });
    return this;
  }

  /** Makes an invitation; returns its secret. */
  invite(
    { role = "member", uses = 1, replaces }: { role?: Role; uses?: number; replaces?: string } = {},
  ): Uint8Array {
    const secret = secretOf(`${this.key} ${this.operations.size}`);
    this.write(invite(secret, { role, uses, expires: this.time + YEAR, ...replaces ? { replaces } : {} }));
    return secret;
  }

  /** Admits a node that has an invitation. */
  admit(name: string, secret: Uint8Array, { key } = signerNamed(name)): void {
    const { membership } = this.operations;
    const line = { mesh: membership.id, inviter: this.key, addresses: [], expires: 0, secret };
    this.write(admit(joinRequest(line, key, name), key, membership, this.time));
  }

  /** Makes a node that joins at this one, and receives all operations. */
  join(name: string, role?: Role): Node {
    this.admit(name, this.invite({ role }));
    return new Node(name, this.operations);
  }

  remove(member: Node, last?: string): Operation {
    return this.write({ kind: "remove", member: member.key, counts: [], ...last ? { last } : {} }).at(-1)!;
  }
}

/** Two nodes exchange messages until neither has anything to say. Returns how many it took. */
export function meet(a: Node, b: Node, messagesMax = 1000): number {
  const queue: [Node, Uint8Array][] = [[b, a.operations.hello()]];
  let count = 0;
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    if (++count > messagesMax) throw new Error(`No end after ${messagesMax} messages`);
    const [to, message] = next;
    const { replies, refused } = to.operations.receive(message);
    if (refused.length > 0) throw new Error(refused.join("\n"));
    queue.push(...replies.map((reply): [Node, Uint8Array] => [to === a ? b : a, reply]));
  }
  return count;
}

/** The membership as canonical text, without the operations that do not count. */
export function textOf({ membership }: Operations): string {
  return JSON.stringify({ ...membership, refused: undefined }, (_, value) => {
    if (value instanceof Map) return [...value].sort(([a], [b]) => a < b ? -1 : 1);
    if (value instanceof Set) return [...value].sort();
    if (value instanceof Uint8Array || typeof value !== "object" || value === null || Array.isArray(value)) {
      return value;
    }
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => a < b ? -1 : 1));
  }, 1);
}
