/** A simulated mesh of today's nodes and those of a release. A model records every right that somebody gives. */
import assert from "node:assert/strict";
import { PAPER, secretOf, signerNamed } from "../../mesh/membership/testing/fixture.ts";
import { signOperation } from "../../mesh/membership/encoding.ts";
import * as today from "../../mesh/membership/mod.ts";
import type { Body, Key, Member, SharedVolume } from "../../mesh/membership/mod.ts";
import type { Random } from "../fuzz/random.ts";

const NOW = 1_800_000_000;
/** Few names, so that they clash. */
const NAMES = ["pi", "pi", "pi", "pi-2", "nas"];
const NODES_MAX = 12;

class Machine {
  readonly operations: today.Operations;
  /** The names in its lux9.yaml, with the key that its owner meant. */
  readonly meant = new Map<string, Key>();
  bindings: today.NameBindings = new Map();

  constructor(readonly version: typeof today, readonly signer: today.Signer) {
    this.operations = new version.Operations();
  }

  get view() {
    return this.operations.membership;
  }

  get present() {
    return [...this.view.members.values()].filter(({ removed }) => !removed);
  }

  get role() {
    return this.present.find(({ key }) => key === this.signer.key)?.role;
  }

  write(...bodies: Body[]) {
    return bodies.flatMap((body) => this.operations.write(body, this.signer, NOW)).at(-1)!.id;
  }

  /** Throws if this version refuses one of the other's operations. */
  learnFrom({ operations, version }: Machine) {
    const known = new Set([...this.operations].map(({ id }) => id));
    for (const { id, bytes } of operations) {
      if (!known.has(id)) this.operations.add(bytes, version === this.version ? operations : undefined);
    }
  }
}

export class MembershipWorld {
  /** The steps so far. */
  readonly done: string[] = [];
  readonly #machines = [new Machine(today, signerNamed("0"))];
  /** The key that each replacement was invited for. */
  readonly #replaced = new Map<Key, Key>();
  readonly #guests = new Map<Key, NonNullable<Member["only"]>>();
  readonly #roles = new Map<Key, string>([[signerNamed("0").key, "admin"]]);
  readonly #shares = new Map<
    string,
    { given: Set<Key>; owners: Set<Key>; isOpen: boolean; isReadOnly: boolean }
  >();

  constructor(readonly random: Random, readonly release: typeof today) {
    const [founder] = this.#machines;
    founder.write({ kind: "found", name: "lab", founder: "desk", recovery: PAPER.key });
    this.#join(founder, { role: "admin" }, today);
    this.#join(founder, { role: "admin" }, release);
  }

  /**
   * Machines meet at random, so most operations are concurrent. New rules are used although old nodes are members, as can
   * happen when one joins in another partition.
   */
  step(): void {
    const { random } = this;
    const admins = this.#machines.filter(({ role }) => role === "admin");
    const machine = random.pick(random.once(2) && admins.length > 0 ? admins : this.#machines);
    const isNew = Number(machine.version === today);
    const isAdmin = Number(machine.role === "admin");
    const hasRoom = Number(this.#machines.length < NODES_MAX);
    const other = random.pick(machine.present.filter(({ key }) => key !== machine.signer.key));
    const share = random.pick([...machine.view.volumes.values()]);
    const mayShare = Number(machine.role === "admin" || machine.role === "member");
    const owns = mayShare *
      Number(
        !!share && (!!isAdmin || !!isNew && machine.view.handedOwners.get(share.id) === machine.signer.key),
      );
    const step = other === undefined ? "meet" : random.weighted({
      meet: 8,
      join: 4 * isAdmin * hasRoom,
      replace: 2 * isAdmin * isNew * hasRoom,
      guest: share ? 2 * isAdmin * isNew * hasRoom : 0,
      revoke: isAdmin,
      rename: 2 * isAdmin * isNew,
      cancel: isAdmin * isNew,
      allow: 4 * isNew,
      share: 2 * mayShare,
      narrow: owns,
      unshare: owns * isNew,
      handOver: share ? 2 * isAdmin * isNew : 0,
      subscribe: share && machine.role && today.accessTo(share, machine.view.members.get(machine.signer.key)!)
        ? 4
        : 0,
      forge: share && this.#roles.get(machine.signer.key) !== "admin" &&
          !this.#inherits(machine.signer.key, this.#shares.get(share.id)!.owners)
        ? 3
        : 0,
    });
    const before = machine.view;
    this.done.push(step);
    this.#act(step, machine, other, share);
    if (!isNew) return;
    this.#checkRights(machine);
    if (step === "meet") return;
    for (const { key, name } of before.members.values()) {
      const isMeant = key === other.key && (step === "rename" || step === "replace");
      if (!isMeant) assert.equal(machine.view.members.get(key)?.name, name, `${step} has renamed a node`);
    }
    for (const { id, name } of machine.view.volumes.values()) {
      assert.equal(name, before.volumes.get(id)?.name ?? name, `${step} has renamed a share`);
    }
  }

  /** Ends the partitions. All versions must then agree on members, roles and names. */
  heal(): void {
    const [hub] = this.#machines;
    for (const machine of this.#machines) hub.learnFrom(machine);
    const membersOf = ({ view }: Machine) =>
      [...view.members.values()].map(({ key, name, role, removed }) => [key, name, role, !removed]);
    for (const machine of this.#machines) {
      machine.learnFrom(hub);
      assert.deepEqual(membersOf(machine), membersOf(hub));
      if (machine.version !== today) continue;
      assert.deepEqual(machine.view.volumes, hub.view.volumes);
      this.#checkRights(machine);
    }
  }

  #act(step: string, machine: Machine, other: Member, share: SharedVolume) {
    const { random } = this;
    const { key: own } = machine.signer;
    switch (step) {
      case "meet":
        return machine.learnFrom(random.pick(this.#machines));
      case "join":
        return this.#join(
          machine,
          { role: random.pick(["admin", "member", "member", "reader"]) },
          machine.version,
        );
      case "guest": {
        const only = { share: share.id, mayWrite: random.once(2) };
        const key = this.#join(machine, { role: "relay", only }, today);
        this.#shares.get(share.id)!.given.add(key);
        return this.#guests.set(key, only);
      }
      case "revoke":
      case "replace":
        machine.write({ kind: "remove", member: other.key, counts: [] });
        if (step === "revoke" || !machine.view.members.get(other.key)?.removed) return;
        return this.#replaced.set(
          this.#join(machine, { role: "member", replaces: other.name, predecessor: other.key }, today),
          other.key,
        );
      case "rename":
        return machine.write(...today.renaming(machine.view, other, `n${this.done.length}`));
      case "cancel": {
        const invitation = machine.write(
          today.invite(secretOf("unused"), { role: "admin", uses: 1, expires: NOW }),
        );
        machine.write({ kind: "cancel", invitation });
        return assert.match(
          today.whyClosed(machine.view.invitations.get(invitation)!, machine.view, NOW)!,
          /cancelled/,
        );
      }
      case "allow":
        // The command refuses a name that stands for another node here.
        if (today.rightHolders(machine.bindings, machine.view).has(other.name)) return;
        return machine.meant.set(other.name, other.key);
      case "share": {
        const isOpen = random.once(3);
        const isReadOnly = random.once(2);
        const name = machine.version.shareName?.(machine.view, "notes") ?? "notes";
        const id = machine.write({
          kind: "share",
          volume: "v",
          name,
          isReadOnly,
          with: isOpen ? undefined : [other.key],
        });
        return this.#shares.set(id, {
          given: new Set([other.key]),
          owners: new Set([own]),
          isOpen,
          isReadOnly,
        });
      }
      case "narrow": {
        const { given, isReadOnly } = this.#shares.get(share.id)!;
        given.add(other.key);
        return machine.write({
          kind: "share",
          changes: share.id,
          volume: "v",
          name: share.name,
          isReadOnly,
          with: [other.key],
        });
      }
      case "unshare":
        machine.write(today.unsharing(machine.view, share));
        return assert.ok(!machine.view.volumes.has(share.id));
      case "handOver":
        machine.write({ kind: "hand-over", share: share.id, member: other.key });
        assert.equal(machine.view.volumes.get(share.id)!.sharer, other.key);
        return this.#shares.get(share.id)!.owners.add(other.key);
      case "subscribe":
        machine.write({ kind: "copy", share: share.id, isHeld: true });
        return assert.ok(machine.view.volumes.get(share.id)!.holders.has(own));
      case "forge":
        return this.#forge(
          machine,
          random.pick<Body>([
            { kind: "hand-over", share: share.id, member: own },
            { kind: "owner-share", changes: share.id, volume: "v", name: share.name, isReadOnly: false },
          ]),
        );
    }
  }

  /** Signs an operation without the checks of `Operations.write`. */
  #forge({ operations, signer }: Machine, body: Body) {
    const all = [...operations];
    const last = all.findLast(({ author }) => author === signer.key);
    const authority = all.find(({ body }) => body.kind === "admit" && body.key === signer.key)!.id;
    const seen = [...new Set([...last ? [last.id] : [], ...operations.heads])];
    operations.add(
      signOperation({ number: (last?.number ?? 0) + 1, time: NOW, authority, seen, body }, signer).bytes,
    );
  }

  #join(
    inviter: Machine,
    terms: Omit<Parameters<typeof today.invite>[1], "uses" | "expires">,
    version: typeof today,
  ): Key {
    const machine = new Machine(version, signerNamed(`${this.#machines.length}`));
    const { key } = machine.signer;
    const secret = secretOf(key);
    inviter.write(today.invite(secret, { ...terms, uses: 1, expires: NOW }));
    const line = { mesh: inviter.view.id, inviter: inviter.signer.key, addresses: [], expires: NOW, secret };
    const request = version.joinRequest(line, key, this.random.pick(NAMES));
    const admission = inviter.version.admit(request, key, inviter.view, NOW);
    inviter.write(...inviter.version.admitting?.(inviter.view, admission) ?? [admission]);
    machine.learnFrom(inviter);
    this.#machines.push(machine);
    this.#roles.set(key, terms.role);
    return key;
  }

  /** Whether a key is one of these, or was invited to replace one. */
  #inherits(key: Key | undefined, keys: ReadonlySet<Key>): boolean {
    return key !== undefined && (keys.has(key) || this.#inherits(this.#replaced.get(key), keys));
  }

  #checkRights(machine: Machine) {
    const { view, meant, present } = machine;
    machine.bindings = today.bindNames(machine.bindings, meant.keys(), view);
    const holders = today.rightHolders(machine.bindings, view);
    for (const [written, key] of meant) {
      const holder = present.find(({ name }) =>
        name === (holders.has(written) ? holders.get(written) : written)
      );
      if (holder) {
        assert.ok(this.#inherits(holder.key, new Set([key])), `${holder.name} has the exports of ${written}`);
      }
    }
    for (const member of present) {
      assert.equal(member.role, this.#roles.get(member.key));
      const guest = this.#guests.get(member.key);
      for (const share of view.volumes.values()) {
        const access = today.accessTo(share, member);
        if (access === undefined) continue;
        const { given, owners, isOpen, isReadOnly } = this.#shares.get(share.id)!;
        const message = `${member.name} may ${access} ${share.name}`;
        assert.ok(isOpen || this.#inherits(member.key, given.union(owners)), message);
        if (guest) assert.ok(guest.share === share.id && (guest.mayWrite || access === "read"), message);
        if (isReadOnly && access === "write") assert.ok(this.#inherits(member.key, owners), message);
      }
    }
  }
}
