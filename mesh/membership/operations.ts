import { Buffer } from "node:buffer";
import type { Body } from "./bodies.ts";
import { Bases, namedBy, neededRole, ROLES } from "./rules/bases.ts";
import { NineError } from "../../os/mod.ts";
import { Decisions } from "./rules/decisions.ts";
import { idOf, readOperation, SEEN_MAX, signOperation } from "./encoding.ts";
import { OperationSync, type Received } from "./operation_sync.ts";
import { compareAge, type Entry, History } from "./rules/history.ts";
import { ScatteredKeys } from "./rules/scattered_keys.ts";
import type { Signer } from "./key.ts";
import { membershipOf } from "./rules/membership.ts";
import type { Key, Member, Membership, Operation, OperationId } from "./types.ts";

/**
 * The mesh's operations on this node. Two nodes converge by messages of at most 64 KiB: one sends `hello()`, and both answer
 * each message with the replies of `receive()`. The protocol is stateless, so messages may be lost, repeated, or sent
 * unasked.
 */
export class Operations implements Iterable<Operation> {
  readonly #mesh: OperationId | undefined;
  readonly #history = new History();
  readonly #bases = new Bases(this.#history);
  readonly #scattered = new ScatteredKeys(this.#history);
  readonly #decisions = new Decisions(this.#history, this.#bases, this.#scattered);
  readonly #exchange = new OperationSync(
    this.#history,
    this.#scattered,
    (operation) => this.#take(operation),
  );
  /** The operations that gave roles to each key. */
  readonly #grants = new Map<Key, Entry[]>();
  #membership: Membership | undefined;

  /** `mesh`: the mesh's id, if it is known before the first operation arrives. No other mesh is accepted then. */
  constructor(mesh?: OperationId) {
    this.#mesh = mesh;
  }

  get size(): number {
    return this.#history.size;
  }

  /** The operations that no other one has seen. */
  get heads(): readonly OperationId[] {
    return this.#scattered.heads.map(({ operation }) => operation.id);
  }

  /** The membership that follows from all operations. Throws ENOENT if there are none. */
  get membership(): Membership {
    if (this.size === 0) {
      throw new NineError("ENOENT", "This node belongs to no mesh: use lux9 mesh init, or lux9 join");
    }
    return this.#membership ??= membershipOf(this.#history, this.#bases, this.#decisions);
  }

  /** In causal order. */
  *[Symbol.iterator](): Iterator<Operation> {
    for (const { operation } of this.#history.entries) yield operation;
  }

  /**
   * Signs an operation and adds it, after `merge` operations if there are more heads than one can name. The caller must
   * store and send all that are returned. `time` is in seconds since 1970. Throws EACCES, naming the admins, if the signer
   * lacks the role.
   */
  write(body: Body, signer: Signer, time: number): Operation[] {
    if (body.kind === "found") {
      if (this.size > 0) {
        throw new NineError("EEXIST", `This node belongs to mesh ${this.membership.name} already`);
      }
      return [this.#sign({ number: 1, time, seen: [], body }, signer)];
    }
    body = this.#inKindOf(signer.key, body);
    const authority = this.#authorityOf(signer.key, body);
    const written: Operation[] = [];
    const next = (body: Body, seen: readonly Entry[]) => {
      const previous = this.#history.lastOf(signer.key);
      const others = seen.filter((head) => head !== previous).map(({ operation }) => operation.id);
      const number = (previous?.operation.number ?? 0) + 1;
      const all = previous ? [previous.operation.id, ...others] : others;
      written.push(this.#sign({ number, time, authority, seen: all, body }, signer));
    };
    while (this.#scattered.heads.length >= SEEN_MAX) {
      next({ kind: "merge" }, this.#scattered.heads.slice(0, SEEN_MAX - 1));
    }
    next(this.#complete(body), this.#scattered.heads);
    return written;
  }

  /**
   * Adds a stored or received `Operation.bytes`; returns undefined for a known one. Throws EPROTO if it is malformed or
   * forged, and EAGAIN if a parent is missing. The signature of an operation that `checked` has is not checked again.
   */
  add(bytes: Uint8Array, checked?: Operations): Operation | undefined {
    const known = checked && checked.#history.get(idOf(bytes))?.operation;
    const operation = known && Buffer.compare(known.bytes, bytes) === 0 ? known : readOperation(bytes);
    return this.#take(operation) ? operation : undefined;
  }

  /** The message with this node's heads, which begins a comparison. */
  hello(): Uint8Array {
    return this.#exchange.hello();
  }

  /** Packs operations into messages, for a peer that is known to lack them. */
  tell(operations: Iterable<Operation>): Uint8Array[] {
    return this.#exchange.tell(operations);
  }

  /**
   * The messages for a node that asks why this one refuses it:
   * - a member gets all operations, as it may be this node that was removed;
   * - a removed member gets its removal and the ancestors of that;
   * - a node whose admission does not count gets the same for its inviter;
   * - a stranger gets nothing.
   */
  tellWhy(key: Key): Uint8Array[] {
    const member = this.membership.members.get(key);
    const removal = member?.removed && this.#decisions.removalOf(key);
    if (member !== undefined && removal === undefined) return this.tell(this);
    const causes = removal
      ? [removal]
      : this.#grants.get(key)?.flatMap((grant) => this.#decisions.causesOf(grant));
    if (!causes?.length) return [];
    // It may know of a removal of its remover that does not count here.
    const all = new Set([...causes, ...this.#decisions.causesOfVoidChanges()]);
    const told = new Set([...all].flatMap((cause) => this.#history.upTo(cause)));
    return this.tell(Array.from(told, ({ operation }) => operation));
  }

  /**
   * A key whose admission does not count, because the admitting member was removed concurrently. It is no member, and sees
   * itself as a removed one. Undefined for any other key.
   */
  annulled(key: Key): Member | undefined {
    const grant = this.membership.members.has(key) ? undefined : this.#grants.get(key)?.[0];
    if (grant?.operation.body.kind !== "admit") return undefined;
    const { author: by, time } = (this.#decisions.causesOf(grant)[0] ?? grant).operation;
    const role = ROLES[this.#bases.of(grant).grants.get(key)!];
    const { body: { name }, time: since } = grant.operation;
    return { key, name, role, since, isForked: false, removed: { by, time, counts: new Map() } };
  }

  /**
   * The removal that `self` confirms with the recovery key, for `last`. It is the one in force, or one of `self` that the member
   * has undone. Another node's undone removal is never chosen: it may be a thief's, and confirming it would annul all that the
   * member has done since.
   */
  removalToConfirm(member: Key, self: Key): OperationId | undefined {
    const own = this.#history.entries.find((entry) => {
      const { author, body } = entry.operation;
      return author === self && body.kind === "remove" && body.member === member &&
        !this.#decisions.counts(entry);
    });
    const isRemoved = this.membership.members.get(member)?.removed !== undefined;
    return (own ?? (isRemoved ? this.#decisions.removalOf(member) : undefined))?.operation.id;
  }

  /** Takes another member's message. Throws EPROTO for an invalid one. */
  receive(message: Uint8Array): Received {
    return this.#exchange.receive(message);
  }

  /** Takes one `Operation.bytes` that came unasked, and holds it if its parents are missing. */
  receiveOne(bytes: Uint8Array): Received {
    return this.#exchange.take([bytes], false);
  }

  #sign(unsigned: Parameters<typeof signOperation>[0], signer: Signer): Operation {
    const operation = signOperation(unsigned, signer);
    this.#take(operation);
    return operation;
  }

  /** Returns false for a known operation. */
  #take(operation: Operation): boolean {
    const { id, author, number, seen, body } = operation;
    if (this.#history.get(id)) return false;
    if ((this.size === 0) !== (body.kind === "found") || this.#mesh && this.size === 0 && id !== this.#mesh) {
      throw new NineError("EPROTO", `Operation ${id} is of another mesh`);
    }
    const parents = namedBy(operation).map((named) => {
      const parent = this.#history.get(named);
      if (parent) return parent;
      throw new NineError("EAGAIN", `Operation ${id} comes before ${named}, which its writer had seen`);
    });
    const previous = number > 1 ? this.#history.get(seen[0]) : undefined;
    if (number > 1 && (previous?.operation.author !== author || previous.operation.number !== number - 1)) {
      throw new NineError("EPROTO", `Operation ${id} does not follow operation ${number - 1} of ${author}`);
    }
    const basis = this.#bases.check(operation, parents);
    const entry = this.#history.add(operation, parents, previous);
    this.#bases.set(entry, basis);
    const isOther = this.#scattered.add(entry);
    this.#decisions.add(entry);
    if (isOther) this.#decisions.decideAll();
    for (const key of basis.grants.keys()) this.#grants.getOrInsert(key, []).push(entry);
    this.#membership = undefined;
    return true;
  }

  /** The grant that authorizes a key now: its highest role, and of several such the oldest, which gives the most seniority. */
  #authorityOf(key: Key, body: Body): OperationId {
    const ranked = (this.#grants.get(key) ?? [])
      .map((grant) => ({ grant, rank: this.#decisions.rankNow(key, grant) }))
      .sort((a, b) => b.rank - a.rank || compareAge(a.grant, b.grant));
    const [best] = ranked;
    if (best === undefined || best.rank < 0) {
      throw new NineError(
        "EACCES",
        `This node is no member of ${this.membership.name}: ask an admin for an invitation`,
      );
    }
    const needs = this.#needsAdmin(key, body)
      ? ROLES.indexOf("admin")
      : neededRole(body, key, (id) => this.#history.get(id));
    if (best.rank < needs) {
      const admins = [...this.membership.members.values()].filter(({ role, removed }) =>
        role === "admin" && !removed
      );
      throw new NineError(
        "EACCES",
        `That needs the role ${ROLES[needs]}, and this node is a ${
          this.membership.members.get(key)?.only ? "guest" : ROLES[best.rank]
        }: do it on ${
          admins.map(({ name }) => name).slice(0, 5).join(" or ") || "a node that has it"
        }. If the admins are lost, lux9 mesh role NODE admin --recovery makes a new one`,
      );
    }
    return best.grant.operation.id;
  }

  /** Guests, and members that were handed a share, write kinds of their own: see `LATER_BODIES`. */
  #inKindOf(key: Key, body: Body): Body {
    const author = () => this.membership.members.get(key);
    if (body.kind === "copy" && author()?.only) return { ...body, kind: "guest-copy" };
    if (body.kind === "volume-keys" && author()?.only) return { ...body, kind: "guest-keys" };
    if (this.#handedOwner(body) !== key || author()?.role !== "member") return body;
    return { ...body, kind: `owner-${body.kind}` } as Body;
  }

  /** Whether the rules would accept this operation from a lower role than admin, but ignore it. */
  #needsAdmin(key: Key, body: Body): boolean {
    return body.kind === "cancel" || body.kind === "hand-over" || (this.#handedOwner(body) ?? key) !== key;
  }

  /** The owner of the share that an operation changes, if that share was handed over. */
  #handedOwner(body: Body): Key | undefined {
    const share = body.kind === "share" ? body.changes : body.kind === "unshare" ? body.share : undefined;
    return share === undefined ? undefined : this.membership.handedOwners.get(share);
  }

  /** Fills in `instead`. Throws ENOENT if the operation concerns a key that was never admitted. */
  #complete(body: Body): Body {
    if ("member" in body && !this.#grants.has(body.member)) {
      throw new NineError("ENOENT", `${body.member} was never a member of ${this.membership.name}`);
    }
    if (body.kind !== "role" || body.instead) return body;
    const [last] = (this.#grants.get(body.member) ?? [])
      .filter((grant) => this.#decisions.rankNow(body.member, grant) >= 0).sort(compareAge).reverse();
    if (last === undefined) throw new NineError("ENOENT", `${body.member} is no member`);
    return { ...body, instead: last.operation.id };
  }
}
