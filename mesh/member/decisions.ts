import { type Bases, RECOVERY, ROLES, type Use } from "./basis.ts";
import { compareAge, type Entry, type History } from "./history.ts";
import { BRANCHES_MAX, type Scattered } from "./scattered.ts";
import type { Key } from "./types.ts";

const SCATTERED = `its key writes in more than ${BRANCHES_MAX} places at once, and nobody else had seen this`;
/** Of somebody who does not belong to the mesh. */
const NOBODY = -1;

/**
 * Which operations count. That follows from their set alone:
 *
 * 1. An operation counts while its author has the role for it, by an operation that counts.
 * 2. Who is removed, or gets a lower role, loses what it did that the remover had not seen: at the same time, or later.
 * 3. Removals and changes of roles are decided one after the other, those of the most senior author first: what the recovery key signed, then what the founder did, then
 *    those who got their role earlier. What is decided stays so. So of two who remove each other the more senior one stays.
 *
 * Who gives a role is always senior to who gets it, as it had its own before. So nothing that a removed member adds later, by whatever keys it has let in, comes before the
 * removal by somebody more senior (docs/decisions/29-membership.md).
 */
export class Decisions {
  readonly #history: History;
  readonly #bases: Bases;
  readonly #scattered: Scattered;
  /** Why operations do not count. */
  readonly #refused = new Map<Entry, string>();
  /** Removals and changes of roles that are decided, by whom they are about. */
  readonly #changes = new Map<Key, Entry[]>();
  /** Removals that are decided. */
  readonly #removals = new Set<Entry>();
  /** Operations that use a right of a key. */
  readonly #users = new Map<Key, Entry[]>();
  /** Operations that rest on another one. */
  readonly #resting = new Map<Entry, Entry[]>();
  /** Removals and changes of roles, in the order in which they are decided. */
  readonly #ordered: Entry[] = [];

  constructor(history: History, bases: Bases, scattered: Scattered) {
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

  /** Removals and changes of roles that were decided about a member. */
  changesOf(key: Key): readonly Entry[] {
    return this.#changes.get(key) ?? [];
  }

  /** The last removal of a member. */
  removalOf(key: Key): Entry | undefined {
    return this.changesOf(key).filter((change) => this.#removals.has(change)).sort(compareAge).at(-1);
  }

  /** The removals and changes of roles that keep an operation, or what it rests on, from counting. */
  causesOf(first: Entry): Entry[] {
    const causes = new Set<Entry>();
    const entries = new Set([first]);
    for (const entry of entries) {
      if (this.counts(entry)) continue;
      const { uses, rests } = this.#bases.of(entry);
      for (const each of rests) entries.add(each);
      for (const use of uses.filter((use) => this.#rank(use, entry) < use.needs)) {
        for (const change of this.changesOf(use.key)) causes.add(change);
      }
    }
    return [...causes];
  }

  /** What keeps removals and changes of roles from counting. Whoever lacks it may take them for valid. */
  causesOfVoidChanges(): Entry[] {
    return this.#ordered.flatMap((change) => this.causesOf(change));
  }

  /** Takes an operation that nothing rests on yet. */
  add(entry: Entry): void {
    const { uses, rests } = this.#bases.of(entry);
    for (const { key } of uses) push(this.#users, key, entry);
    for (const each of rests) push(this.#resting, each, entry);
    this.#decideWhetherCounts(entry);
    if (memberChanged(entry) === undefined) return;

    const at = this.#ordered.findLastIndex((other) => this.#compare(other, entry) < 0) + 1;
    this.#ordered.splice(at, 0, entry);
    if (at === this.#ordered.length - 1) this.#apply(entry);
    else this.decideAll();
  }

  /** What a key may do now by what `grant` gave to it. */
  rankNow(key: Key, grant: Entry): number {
    return this.counts(grant) ? this.#rank({ key, grant, needs: 0 }, undefined) : NOBODY;
  }

  /** What the author of an operation could do as it wrote it. */
  rankOfAuthor(entry: Entry): number {
    return this.#rank(this.#bases.of(entry).uses[0], entry);
  }

  /** Whether a key has a right now that it used before. */
  hasNow(use: Use): boolean {
    return this.counts(use.grant) && this.#rank(use, undefined) >= use.needs;
  }

  /** Decides everything anew. Needed where others are ignored than before. */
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
    push(this.#changes, member, change);
    if (change.operation.body.kind !== "role") this.#removals.add(change);
    for (const entry of this.#users.get(member) ?? []) {
      if (this.counts(entry)) this.#decideWhetherCounts(entry);
    }
  }

  /** What counted may no longer do so after more was decided, and what does not count never will. */
  #decideWhetherCounts(first: Entry): void {
    const undecided = [first];
    for (let entry = undecided.pop(); entry !== undefined; entry = undecided.pop()) {
      if (this.#refused.has(entry) || this.#removals.has(entry)) continue;
      const reason = this.#whyNot(entry);
      if (reason === undefined) continue;
      this.#refused.set(entry, reason);
      undecided.push(...this.#resting.get(entry) ?? []);
    }
  }

  #whyNot(entry: Entry): string | undefined {
    if (this.#scattered.ignored.has(entry)) return SCATTERED;
    const { uses, rests } = this.#bases.of(entry);
    const without = rests.find((each) => this.#refused.has(each));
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

  /** What a key may do by what `grant` gave to it, as `entry` was written; undefined for now. */
  #rank({ key, grant }: Use, entry: Entry | undefined): number {
    let rank = this.#bases.of(grant).grants.get(key) ?? NOBODY;
    if (rank === RECOVERY) return rank;
    for (const change of this.changesOf(key)) {
      const { body } = change.operation;
      const limit = body.kind === "role" ? ROLES.indexOf(body.role) : NOBODY;
      if (limit >= rank || change === grant || entry && this.#isAccepted(change, entry)) continue;
      // Somebody who was let in again, or got another role later.
      if (this.#history.hasSeen(grant, change)) continue;
      rank = limit;
    }
    return rank;
  }

  /** Whether a removal, or a change of a role, leaves something as it was that its member did. */
  #isAccepted(change: Entry, entry: Entry): boolean {
    if (change === entry) return true;
    const { body } = change.operation;
    const last = body.kind === "remove" && body.last ? this.#history.get(body.last) : undefined;
    if (last) return last === entry || this.#history.hasSeen(last, entry);
    return this.#history.hasSeen(change, entry);
  }

  /** Below 0 where `a` is decided first. */
  #compare(a: Entry, b: Entry): number {
    const [grantOfA, grantOfB] = [this.#authority(a), this.#authority(b)];
    if (grantOfA === undefined || grantOfB === undefined) {
      return Number(grantOfA !== undefined) - Number(grantOfB !== undefined) || compareAge(a, b);
    }
    return compareAge(grantOfA, grantOfB) || compareAge(a, b);
  }

  /** What gave its role to the author of a change; undefined for the recovery key. */
  #authority(change: Entry): Entry | undefined {
    const { key, grant } = this.#bases.of(change).uses[0];
    return this.#bases.of(grant).grants.get(key) === RECOVERY ? undefined : grant;
  }
}

/** Whose role an operation takes or changes. */
function memberChanged({ operation: { body, author } }: Entry): Key | undefined {
  if (body.kind === "remove" || body.kind === "role") return body.member;
  return body.kind === "leave" ? author : undefined;
}

function push<K>(lists: Map<K, Entry[]>, key: K, entry: Entry): void {
  const list = lists.get(key);
  if (list) list.push(entry);
  else lists.set(key, [entry]);
}
