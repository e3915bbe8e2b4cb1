import type { NotedPurge } from "../../../../state/store/noted_purges.ts";
import type { ReplicaTree } from "../../archive/mod.ts";
import type { Memory } from "../../head/mod.ts";

/**
 * The purges that the replica has carried out, and the archive has not. `lux9 volume purge` erases the old versions of a path,
 * and they must leave the restore points too. The replica numbers its purges, and remembers only the latest ones.
 */
export class PendingPurges {
  #lastApplied: Memory["purged"];
  #pending: NotedPurge[] = [];
  /** How many purges came before the pending ones, and were forgotten before they reached the archive. */
  #forgotten = 0;

  constructor(lastApplied: Memory["purged"]) {
    this.#lastApplied = lastApplied;
  }

  get lastApplied(): Memory["purged"] {
    return this.#lastApplied;
  }

  get all(): readonly NotedPurge[] {
    return this.#pending;
  }

  /** Finds the replica's purges since the last applied one. */
  read(tree: ReplicaTree): void {
    const applied = this.#lastApplied?.incarnation === tree.incarnation ? this.#lastApplied.number : 0;
    this.#pending = tree.purges().filter(({ number }) => number > applied);
    this.#forgotten = this.#pending.length > 0 ? this.#pending[0].number - 1 - applied : 0;
  }

  /** Call once the archive has lost the purged versions. `incarnation` is the replica's. */
  markApplied(incarnation: string): void {
    const last = this.#pending.splice(0).at(-1);
    if (last) this.#lastApplied = { incarnation, number: last.number };
  }

  /** The notice for the user if purges were forgotten, since their files stay in the vault. */
  get forgottenNotice(): string | undefined {
    if (this.#forgotten === 0) return undefined;
    const remembered = this.#pending.length;
    const missed = this.#forgotten + remembered;
    return `The vault has missed ${missed} purges, and the node remembers only the last ${remembered}. ` +
      "Older restore points may still have the other purged files: list the points with lux9 vault history, " +
      "and delete them with lux9 vault prune --point";
  }
}
