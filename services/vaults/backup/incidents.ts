import { Errno, NineError } from "../../../os/mod.ts";
import { type Damage, damageText } from "../head/mod.ts";
import type { UpdateJob } from "../job/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import { nameOf } from "../locations.ts";
import type { VaultsHost } from "../vaults_host.ts";

interface DamagedBackup {
  readonly signal: AbortSignal;
  file(): BackupFile;
  save(changes: Pick<Partial<BackupFile>, "memory" | "incident">): Promise<void>;
  betweenUpdates(act: () => Promise<void>): Promise<void>;
  /** Whether the last update has failed. */
  hasFailed(): boolean;
  /** Makes the next update run, although the vault's heads have not changed. */
  forgetVaultState(): void;
  wake(): void;
}

/** Records the damage and other incidents of one vault, and has the next update repair them. */
export class Incidents {
  /** Objects that readers have found damaged, and that are not in the memory yet. */
  readonly #suspects = new Set<string>();

  constructor(readonly host: VaultsHost, readonly backup: DamagedBackup) {}

  get hasSuspects(): boolean {
    return this.#suspects.size > 0;
  }

  /** Marks the vault at once. The next update reads these objects, and repairs them. Resolves when that is sure. */
  async suspect(objects: readonly string[], reason: string): Promise<void> {
    if (await this.#mark(objects, reason)) await this.#queueRepair();
  }

  /** As `suspect`, but does not wait for a running update, which may itself be waiting for the reader. */
  async noteDamage(damage: Damage): Promise<void> {
    if (await this.#mark([...damage.keys()], damageText(damage)!)) void this.#queueRepair();
  }

  /** Returns false if the damage is known already. */
  async #mark(objects: readonly string[], reason: string): Promise<boolean> {
    const { memory, isRemoved } = this.backup.file();
    const known = new Set([...memory.head?.damaged ?? [], ...memory.damaged ?? [], ...this.#suspects]);
    if (isRemoved || this.backup.signal.aborted || objects.every((name) => known.has(name))) return false;
    for (const name of objects) this.#suspects.add(name);
    // On a full disk the mark stays in memory.
    await this.notice(reason, { isUnconfirmed: true }).catch(this.host.onError);
    return true;
  }

  /** A running update has its own copy of the memory, so the suspects get there after it. */
  async #queueRepair(): Promise<void> {
    await this.backup.betweenUpdates(async () => {
      const { memory, isRemoved } = this.backup.file();
      if (isRemoved || this.#suspects.size === 0) return;
      const damaged = [...this.#suspects.union(new Set(memory.damaged))];
      this.#suspects.clear();
      this.backup.forgetVaultState();
      await this.backup.save({ memory: { ...memory, damaged } });
    }).catch(this.host.onError);
    this.backup.wake();
  }

  /** Records what an update that has ended well has shown about the vault's objects. */
  async noteFindings(job: UpdateJob, incidents: readonly string[]): Promise<void> {
    const hasReadAll = job.audit === Infinity;
    const { incident, memory: { head } } = this.backup.file();
    if (!incident || incidents.length > 0 || this.#suspects.size > 0) return;
    if (hasReadAll && !head?.damaged && !incident.isOutsider) await this.backup.save({ incident: undefined });
    else if (incident.isUnconfirmed && job.memory.damaged) {
      await this.notice(`${incident.text}. A second look found nothing left to repair`);
    }
  }

  async notice(text: string, facts: { isOutsider?: boolean; isUnconfirmed?: boolean } = {}): Promise<void> {
    if (text !== this.backup.file().incident?.text || !this.backup.hasFailed()) this.report(Errno.EIO, text);
    await this.backup.save({ incident: { time: Math.floor(Date.now() / 1000), text, ...facts } });
  }

  report(errno: number, text: string): void {
    const { volume, place } = this.backup.file();
    this.host.onError(new NineError(errno, `${volume} in ${nameOf(this.host, place)}: ${text}`));
  }
}
