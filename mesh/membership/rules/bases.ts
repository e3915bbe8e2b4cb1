import type { Body } from "../bodies.ts";
import type { Entry, History } from "./history.ts";
import { NineError } from "../../../os/mod.ts";
import { isSignedBy, joinStatement, volumeKeyStatement } from "../key.ts";
import type { Key, Operation, OperationId, Role } from "../types.ts";

/** The roles by rank: a lower one may do less. */
export const ROLES: readonly Role[] = ["relay", "reader", "member", "admin"];
const RELAY = 0;
const READER = 1;
const MEMBER = 2;
const ADMIN = 3;
/** The recovery key's rank. It may do what an admin may, and cannot be removed. */
export const RECOVERY = 4;

/** A right that an operation uses. The operation counts only if the key has that right. */
export interface Use {
  readonly key: Key;
  /** The operation that gave the key its role. */
  readonly grant: Entry;
  /** The lowest rank that is enough. */
  readonly needs: number;
}

/** The rights and operations that an operation depends on. */
export interface Basis {
  readonly uses: readonly Use[];
  /** Operations that must count for this one to count. */
  readonly dependsOn: readonly Entry[];
  /** The ranks that it gives to keys. */
  readonly grants: ReadonlyMap<Key, number>;
}

/** The lowest rank that may write each kind. Changing another member's share needs an admin. */
const NEEDS: Readonly<Record<Exclude<Body["kind"], "found">, number>> = {
  invite: ADMIN,
  role: ADMIN,
  remove: ADMIN,
  rename: ADMIN,
  era: ADMIN,
  admit: MEMBER,
  "volume-keys": MEMBER,
  share: MEMBER,
  unshare: MEMBER,
  taken: MEMBER,
  copy: READER,
  leave: RELAY,
  merge: RELAY,
  unknown: RELAY,
  // Stored history may have it from anybody. It has an effect only if an admin wrote it.
  tpm: RELAY,
  // The same goes for the kinds of rule set 2, each with its own condition.
  cancel: RELAY,
  "hand-over": RELAY,
  "owner-share": RELAY,
  "owner-unshare": RELAY,
  "guest-copy": RELAY,
  "guest-keys": RELAY,
};
/** Kinds that speak of their author as a member, so the recovery key cannot sign them. A volume's first share is one too. */
const OF_MEMBERS: ReadonlySet<Body["kind"]> = new Set(["leave", "volume-keys", "copy", "taken"]);

/** The lowest rank that may write this operation. */
export function neededRole(body: Body, author: Key, get: (id: OperationId) => Entry | undefined): number {
  if (body.kind === "found") return ADMIN;
  // A reader's replica has a key too, and may claim it with a proof. A claim without one needs a member.
  if (body.kind === "volume-keys" && body.keys.every(({ proof }) => proof !== undefined)) return READER;
  const share = body.kind === "share" ? body.changes : body.kind === "unshare" ? body.share : undefined;
  return share !== undefined && get(share)?.operation.author !== author ? ADMIN : NEEDS[body.kind];
}

/** The operations that an operation names: its parents in the causal graph. */
export function namedBy({ authority, seen, body }: Operation): OperationId[] {
  const named = new Set(seen);
  if (authority) named.add(authority);
  if (body.kind === "admit") named.add(body.invitation);
  if (body.kind === "role" && body.instead) named.add(body.instead);
  if (body.kind === "remove" && body.last) named.add(body.last);
  if (body.kind === "share" && body.changes) named.add(body.changes);
  if (body.kind === "unshare" || body.kind === "copy") named.add(body.share);
  return [...named];
}

/**
 * Checks an operation against its own ancestors only, so every member accepts it or none does. Whether it also counts
 * depends on concurrent removals: see decisions.ts.
 */
export class Bases {
  readonly #history: History;
  readonly #bases = new WeakMap<Entry, Basis>();
  /** The admissions by each invitation. */
  readonly #joined = new Map<Entry, Entry[]>();

  constructor(history: History) {
    this.#history = history;
  }

  of(entry: Entry): Basis {
    return this.#bases.get(entry) as Basis;
  }

  /** Stores the basis of an entry that has been added to the history. */
  set(entry: Entry, basis: Basis): void {
    this.#bases.set(entry, basis);
    const { body } = entry.operation;
    if (body.kind !== "admit") return;
    const invitation = this.#history.get(body.invitation) as Entry;
    this.#joined.getOrInsert(invitation, []).push(entry);
  }

  /** Throws EPROTO with the reason. */
  check(operation: Operation, parents: readonly Entry[]): Basis {
    const { author, authority, body } = operation;
    if (body.kind === "found") {
      return { uses: [], dependsOn: [], grants: new Map([[body.recovery, RECOVERY], [author, ADMIN]]) };
    }
    const grant = this.#named(operation, authority, "authority");
    const rank = this.of(grant).grants.get(author);
    if (rank === undefined) throw bad(operation, "its authority is another key's");
    if (rank === RECOVERY && (OF_MEMBERS.has(body.kind) || body.kind === "share" && !body.changes)) {
      throw bad(operation, "the recovery key is no member");
    }

    const dependsOn = [grant];
    const uses = [{ key: author, grant, needs: neededRole(body, author, (id) => this.#history.get(id)) }];
    const grants = new Map<Key, number>();
    if (body.kind === "admit") {
      const invitation = this.#named(operation, body.invitation, "invitation");
      grants.set(body.key, this.#checkJoin(operation, body, invitation, parents));
      dependsOn.push(invitation);
      uses.push(this.of(invitation).uses[0]);
    } else if (body.kind === "role") {
      const instead = this.#named(operation, body.instead, "former role");
      if ((this.of(instead).grants.get(body.member) ?? RECOVERY) === RECOVERY) {
        throw bad(operation, "the former role is not the member's");
      }
      dependsOn.push(instead);
      grants.set(body.member, ROLES.indexOf(body.role));
    } else if (body.kind === "share" && body.changes || body.kind === "unshare" || body.kind === "copy") {
      const share = this.#named(operation, body.kind === "share" ? body.changes : body.share, "share");
      const first = share.operation.body;
      if (first.kind !== "share" || first.changes) {
        throw bad(operation, "what it names did not share a volume");
      }
      dependsOn.push(share);
    } else if (body.kind === "volume-keys") {
      const mesh = this.#history.entries[0].operation.id;
      for (const { key, proof } of body.keys) {
        if (proof && !isSignedBy(key, volumeKeyStatement(mesh, author), proof)) {
          throw bad(operation, `the proof of volume key ${key} is wrong`);
        }
      }
    }
    if (rank < uses[0].needs) {
      throw bad(operation, `its author is ${ROLES[rank]}, and that needs ${ROLES[uses[0].needs]}`);
    }
    return { uses, dependsOn, grants };
  }

  /** Returns the role that the invitation gives. */
  #checkJoin(
    operation: Operation,
    { key, name, proof }: Extract<Body, { kind: "admit" }>,
    invitation: Entry,
    parents: readonly Entry[],
  ): number {
    const { body } = invitation.operation;
    if (body.kind !== "invite") throw bad(operation, "what it names is no invitation");
    if (operation.time > body.expires) throw bad(operation, "the invitation had expired");
    const mesh = this.#history.entries[0].operation.id;
    if (!isSignedBy(body.key, joinStatement(mesh, key, name), proof)) {
      throw bad(operation, "whoever joined did not have the invitation");
    }
    const joined = this.#joined.get(invitation) ?? [];
    if (joined.length >= body.uses && this.#history.countSeen(parents, joined) >= body.uses) {
      throw bad(operation, `the invitation had been used, and was for ${body.uses}`);
    }
    return ROLES.indexOf(body.role);
  }

  /** Looks up an operation that another one names. Throws EPROTO if it is unknown. */
  #named({ id }: Operation, name: OperationId | undefined, what: string): Entry {
    const entry = name === undefined ? undefined : this.#history.get(name);
    if (entry === undefined) {
      throw new NineError("EPROTO", `Operation ${id} has no ${what} that is known here`);
    }
    return entry;
  }
}

function bad({ id, author, body }: Operation, reason: string): NineError {
  return new NineError("EPROTO", `Operation ${id} (${body.kind}) of ${author} is refused: ${reason}`);
}
