import { type Bases, RECOVERY, ROLES, type Use } from "./bases.ts";
import { compareAge, type Entry, type History } from "./history.ts";
import { BRANCHES_MAX, type ScatteredKeys } from "./scattered_keys.ts";
import type { Key } from "../types.ts";

const SCATTERED = `its key writes in more than ${BRANCHES_MAX} places at once, and nobody else had seen this`;
/** The rank of a key that is no member. */
const NOBODY = -1;

/**
 * Decides which operations count, from their set alone:
 *
 * 1. An operation counts if its author has the role for it, given by an operation that counts.
 * 2. A member that is removed or demoted loses the operations that the remover had not seen: concurrent and later ones.
 * 3. Removals and role changes are decided in order of their authors' seniority: the recovery key, the founder, then by the
 *    age of the role. A decision is never revised by a later one in that order.
 *
 * For example, with the founder A and a later admin B:
 * - A removes B.
 * - Concurrently, B removes A and admits C.
 * - A's removal is decided first, so B's operations do not count: A stays, B and C are out.
 *
 * A member that gives a role is always senior to the one that gets it. So no operation of a removed member, or of keys that
 * it admitted, is decided before its removal by a more senior member (docs/design/membership.md#why-seniority-decides).
 */
export class Decisions {
  readonly #history: History;
  readonly #bases: Bases;
  readonly #scattered: ScatteredKeys;
  /** The operations that do not count, with the reason. */
  readonly #refused = new Map<Entry, string>();
  /** The decided removals and role changes, by the member that they concern. */
  readonly #changes = new Map<Key, Entry[]>();
  /** The decided removals. */
  readonly #removals = new Set<Entry>();
  /** The operations that use a right of each key. */
  readonly #users = new Map<Key, Entry[]>();
  /** The operations that depend on each operation. */
  readonly #dependents = new Map<Entry, Entry[]>();
  /** All removals and role changes, in the order in which they are decided. */
  readonly #ordered: Entry[] = [];

  constructor(history: History, bases: Bases, scattered: ScatteredKeys) {
    this.#history = history;
    this.#bases = bases;
    this.#scattered = scattered;
  }

  get refused(): ReadonlyMap<Entry, string> {
    return this.#refused;
  }

  counts(entry: Entry): boolean {
    return !this.#refused.has(entry);
  }

  /** The decided removals and role changes of a member. */
  changesOf(key: Key): readonly Entry[] {
    return this.#changes.get(key) ?? [];
  }

  /** The last removal of a member. */
  removalOf(key: Key): Entry | undefined {
    return this.changesOf(key).filter((change) => this.#removals.has(change)).sort(compareAge).at(-1);
  }

  /**
   * Whether a removed member can no longer undo its removal. `grant` first made it an admin. With that it can remove any
   * junior admin as if it had not heard of its own removal, and that is decided first.
   */
  isRemovalFinal(key: Key, grant: Entry): boolean {
    return this.changesOf(key).some((change) => {
      const { body } = change.operation;
      if (body.kind === "role") return false;
      // A node that leaves deletes its key. A backup may still have it, which matters most for the founder's.
      if (body.kind === "leave") return grant.generation > 0;
      const authority = this.#authority(change);
      return authority === undefined || compareAge(authority, grant) < 0;
    });
  }

  /** The removals and role changes that keep an operation, or one that it depends on, from counting. */
  causesOf(first: Entry): Entry[] {
    const causes = new Set<Entry>();
    const entries = new Set([first]);
    for (const entry of entries) {
      if (this.counts(entry)) continue;
      const { uses, dependsOn } = this.#bases.of(entry);
      for (const each of dependsOn) entries.add(each);
      for (const use of uses.filter((use) => this.#rank(use, entry) < use.needs)) {
        for (const change of this.changesOf(use.key)) causes.add(change);
      }
    }
    return [...causes];
  }

  /** The operations that void other removals and role changes. A node that lacks them may take those for valid. */
  causesOfVoidChanges(): Entry[] {
    return this.#ordered.flatMap((change) => this.causesOf(change));
  }

  /** Takes a new operation, on which nothing depends yet. */
  add(entry: Entry): void {
    const { uses, dependsOn } = this.#bases.of(entry);
    for (const { key } of uses) this.#users.getOrInsert(key, []).push(entry);
    for (const each of dependsOn) this.#dependents.getOrInsert(each, []).push(entry);
    this.#decideWhetherCounts(entry);
    if (memberChanged(entry) === undefined) return;

    const at = this.#ordered.findLastIndex((other) => this.#compare(other, entry) < 0) + 1;
    this.#ordered.splice(at, 0, entry);
    if (at === this.#ordered.length - 1) this.#apply(entry);
    else this.decideAll();
  }

  /** The rank that a key has now through `grant`. */
  rankNow(key: Key, grant: Entry): number {
    return this.counts(grant) ? this.#rank({ key, grant, needs: 0 }, undefined) : NOBODY;
  }

  /** The rank that an operation's author had for that operation. */
  rankOfAuthor(entry: Entry): number {
    return this.#rank(this.#bases.of(entry).uses[0], entry);
  }

  /** Whether a key still has a right that it used. */
  hasNow(use: Use): boolean {
    return this.counts(use.grant) && this.#rank(use, undefined) >= use.needs;
  }

  /** Decides everything again, as is necessary when the set of ignored operations has changed. */
  decideAll(): void {
    this.#refused.clear();
    for (const entry of this.#scattered.ignored) this.#refused.set(entry, SCATTERED);
    this.#changes.clear();
    this.#removals.clear();
    for (const entry of this.#ordered) this.#apply(entry);
  }

  #apply(change: Entry): void {
    const member = memberChanged(change);
    if (member === undefined || !this.counts(change)) return;
    this.#changes.getOrInsert(member, []).push(change);
    if (change.operation.body.kind !== "role") this.#removals.add(change);
    for (const entry of this.#users.get(member) ?? []) {
      if (this.counts(entry)) this.#decideWhetherCounts(entry);
    }
  }

  /** Checks an operation and those that depend on it. Further decisions can only void operations, never restore them. */
  #decideWhetherCounts(first: Entry): void {
    const undecided = [first];
    for (let entry = undecided.pop(); entry !== undefined; entry = undecided.pop()) {
      if (this.#refused.has(entry) || this.#removals.has(entry)) continue;
      const reason = this.#whyNot(entry);
      if (reason === undefined) continue;
      this.#refused.set(entry, reason);
      undecided.push(...this.#dependents.get(entry) ?? []);
    }
  }

  #whyNot(entry: Entry): string | undefined {
    if (this.#scattered.ignored.has(entry)) return SCATTERED;
    const { uses, dependsOn } = this.#bases.of(entry);
    const without = dependsOn.find((each) => this.#refused.has(each));
    if (without) {
      return `it rests on ${without.operation.id} (${without.operation.body.kind}), which does not count`;
    }
    for (const use of uses) {
      const rank = this.#rank(use, entry);
      if (rank >= use.needs) continue;
      return rank === NOBODY
        ? `${use.key} was removed at the same time or before`
        : `${use.key} was made ${ROLES[rank]} at the same time or before, and that needs ${ROLES[use.needs]}`;
    }
    return undefined;
  }

  /** The rank that a key has through `grant` for the operation `entry`, or now if that is undefined. */
  #rank({ key, grant }: Use, entry: Entry | undefined): number {
    let rank = this.#bases.of(grant).grants.get(key) ?? NOBODY;
    if (rank === RECOVERY) return rank;
    for (const change of this.changesOf(key)) {
      const { body } = change.operation;
      const limit = body.kind === "role" ? ROLES.indexOf(body.role) : NOBODY;
      if (limit >= rank || change === grant || entry && this.#isAccepted(change, entry)) continue;
      // The grant came after this change: the key was admitted again, or got a new role.
      if (this.#history.hasSeen(grant, change)) continue;
      rank = limit;
    }
    return rank;
  }

  /** Whether a removal or role change leaves this operation of its member valid. */
  #isAccepted(change: Entry, entry: Entry): boolean {
    if (change === entry) return true;
    const { body } = change.operation;
    const last = body.kind === "remove" && body.last ? this.#history.get(body.last) : undefined;
    if (last) return last === entry || this.#history.hasSeen(last, entry);
    return this.#history.hasSeen(change, entry);
  }

  /** Negative if `a` is decided first. */
  #compare(a: Entry, b: Entry): number {
    const grantOfA = this.#authority(a);
    const grantOfB = this.#authority(b);
    if (grantOfA === undefined || grantOfB === undefined) {
      return Number(grantOfA !== undefined) - Number(grantOfB !== undefined) || compareAge(a, b);
    }
    return compareAge(grantOfA, grantOfB) || compareAge(a, b);
  }

  /** The operation that gave a change's author its role; undefined for the recovery key. */
  #authority(change: Entry): Entry | undefined {
    const { key, grant } = this.#bases.of(change).uses[0];
    return this.#bases.of(grant).grants.get(key) === RECOVERY ? undefined : grant;
  }
}

/** The member that an operation removes, or whose role it changes. */
function memberChanged({ operation: { body, author } }: Entry): Key | undefined {
  if (body.kind === "remove" || body.kind === "role") return body.member;
  return body.kind === "leave" ? author : undefined;
}
