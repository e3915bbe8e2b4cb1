import { Serial } from "../../../lib/async/serial.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import type { Backup } from "../backup/backup.ts";
import { backupName } from "../backup_file.ts";
import type { VaultRow } from "../vault_row.ts";
import { compareStores } from "./compare_stores.ts";

/**
 * Finds the vaults that are only another address of a vault, so that no store counts as two backups.
 * Two vaults are compared once the same head has been seen in both, so unrelated ones cost nothing.
 */
export class Aliases {
  readonly #turn = new Serial();
  /** For each pair, its heads and states at the last comparison. */
  readonly #compared = new Map<string, string>();

  constructor(readonly backups: () => readonly Backup[], readonly stop: AbortSignal) {}

  get idle(): Promise<unknown> {
    return this.#turn.idle;
  }

  /** The vault of which this one is, or may be, another address. */
  originalOf({ file }: Backup): Backup | undefined {
    return file.sameAs && this.backups().find((other) => backupName(other.file) === file.sameAs!.link);
  }

  /** The vault's row, which tells if it is an alias. */
  rowOf(backup: Backup): VaultRow {
    const row = backup.row();
    const sameAs = this.originalOf(backup)?.name;
    if (sameAs === undefined) return row;
    const remove = `lux9 vault rm ${shellWord(row.volume)} ${shellWord(row.vault)}`;
    if (backup.file.sameAs!.isProven) {
      const reason = `It is the same store as ${sameAs}, and no second backup: run ${remove}`;
      return { ...row, sameAs, state: "failed", reason };
    }
    const reason =
      `${row.vault} cannot be reached, and its contents are in ${sameAs}. If it has moved, run ${remove}. ` +
      "If it was copied, it counts as a backup again when it is back";
    return { ...row, sameAs, reason };
  }

  /** Compares the pairs that have changed, or with `again` all that may be one store. `added` is compared with every other. */
  survey({ again, added }: { again?: boolean; added?: Backup } = {}): Promise<void> {
    return this.#turn.run(async () => {
      const backups = this.backups().toSorted((a, b) => Number(b === added) - Number(a === added));
      for (const [i, one] of backups.entries()) {
        for (const other of backups.slice(i + 1).filter(({ file }) => file.volume === one.file.volume)) {
          const isSuspect = one === added || this.#mayBe(one, other) || this.#mayBe(other, one);
          if (!isSuspect || this.stop.aborted) continue;
          const pair = [one.work, other.work].sort().join();
          const facts = [one, other].map((each) => `${each.file.memory.headName} ${each.row().state}`).sort()
            .join();
          if (!again && one !== added && this.#compared.get(pair) === facts) continue;
          await this.#compare(one, other, one === added);
          this.#compared.set(pair, facts);
        }
      }
    });
  }

  #mayBe(alias: Backup, original: Backup): boolean {
    return this.originalOf(alias) === original || hadLastHeadOf(original, alias);
  }

  async #compare(one: Backup, other: Backup, prefersOne: boolean): Promise<void> {
    const result = await compareStores(one, other, this.stop);
    if (![one, other].every((each) => this.backups().includes(each))) return;
    if (result.kind === "same") {
      if (prefersOne || !other.row().takesEvicted) await this.#mark(other, one, true);
      else await this.#mark(one, other, true);
    } else if (result.kind === "separate") {
      await this.#unmark(one, other);
      await this.#unmark(other, one);
      if (hadLastHeadOf(other, one)) await one.save({ copiedHead: one.file.memory.headName });
      if (hadLastHeadOf(one, other)) await other.save({ copiedHead: other.file.memory.headName });
    } else if (result.kind === "one away") {
      const { away, present } = result;
      await this.#unmark(present, away);
      const isKnownCopy = away.file.copiedHead === away.file.memory.headName;
      if (hadLastHeadOf(present, away) && !isKnownCopy) await this.#mark(away, present, false);
    }
  }

  async #mark(alias: Backup, original: Backup, isProven: boolean): Promise<void> {
    await this.#unmark(original, alias);
    await alias.save({ sameAs: { link: backupName(original.file), isProven }, copiedHead: undefined });
  }

  async #unmark(alias: Backup, original: Backup): Promise<void> {
    if (this.originalOf(alias) === original) await alias.save({ sameAs: undefined });
  }
}

function hadLastHeadOf(backup: Backup, other: Backup): boolean {
  const { headName } = other.file.memory;
  if (headName === undefined) return false;
  return backup.file.memory.headName === headName ||
    backup.foundHeads.some((file) => file.startsWith(headName));
}
