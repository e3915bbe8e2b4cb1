import { counted } from "../../../lib/text/counted.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import type { Buckets } from "../buckets.ts";
import type { VaultRow } from "../vault_row.ts";

const load = (): Promise<typeof import("../bucket/mod.ts")> =>
  import(import.meta.resolve("../bucket/mod.ts"));

const DAY_MS = 86_400_000;
const RETRY_MS = 3_600_000;
/** Locks are renewed after this part of their period. The rest is the time for which the node may be off. */
const RENEWAL_PART = 1 / 3;

interface LockedBackup {
  readonly file: BackupFile;
  save(changes: Partial<BackupFile>): Promise<void>;
}

/** Watches the Object Lock of one backup in a bucket, and renews it if the user has asked for that. It runs beside the updates. */
export class ObjectLocks {
  /** Never rejects. */
  running: Promise<void> | undefined;
  #days: number | undefined;
  #lastError: string | undefined;
  /** By the provider's clock. */
  #dueMs = 0;
  /** The provider's clock, once the bucket has been reached. */
  #clock: { readonly nowMs: number } | undefined;

  constructor(
    readonly buckets: Pick<Buckets, "client">,
    readonly backup: LockedBackup,
    readonly signal: AbortSignal,
  ) {}

  /** Call after an update. It sends requests only when they are due. */
  keep(): Promise<void> {
    return this.running ??= this.#keep().catch((thrown) => {
      this.#lastError = reasonOf(thrown);
    }).finally(() => this.running = undefined);
  }

  /** For a command, which does not wait out the pause after a failure. */
  async keepNow(): Promise<void> {
    if (this.running) return await this.running;
    if (this.#failure !== undefined) this.#dueMs = 0;
    await this.keep();
  }

  /** Turns the renewal on or off, or with undefined only looks at the bucket again. */
  async configure(renewsLocks: boolean | undefined): Promise<void> {
    if (renewsLocks !== undefined) await this.backup.save({ renewsLocks });
    await this.running;
    this.#dueMs = 0;
    await this.keep();
  }

  addTo(row: VaultRow): VaultRow {
    const days = this.#days;
    const isRenewed = this.backup.file.renewsLocks === true;
    const add = `lux9 vault add ${shellWord(row.volume)} ${shellWord(row.vault)}`;
    if (this.#failure !== undefined) {
      const text = `${this.#failure}. To stop trying: ${add} --no-renew-locks`;
      const command = `lux9 vault sync ${shellWord(row.volume)}`;
      return { ...row, risks: [...row.risks ?? [], { kind: "object-lock", text, command }] };
    }
    if (days === undefined) return row;
    const text = isRenewed
      ? `This node renews its Object Lock of ${counted(days, "day")}`
      : `Its Object Lock runs out ${
        counted(days, "day")
      } after each upload, even for data that the backup still needs. ` +
        `To renew it: ${add} --renew-locks`;
    return { ...row, objectLock: { days, isRenewed, text } };
  }

  /** The end of the lock is stored, so it also shows after a restart, and while the bucket is out of reach. */
  get #failure(): string | undefined {
    const { renewsLocks, lockedUntilMs } = this.backup.file;
    if (!renewsLocks) return undefined;
    if (this.#lastError) {
      return `Its Object Lock was not renewed (${this.#lastError}). The bucket needs a default retention, and the keys must ` +
        "be allowed to read that and to read and set each object's";
    }
    if ((lockedUntilMs ?? 0) > (this.#clock?.nowMs ?? Date.now())) return undefined;
    const end = lockedUntilMs
      ? `ran out on ${new Date(lockedUntilMs).toISOString().slice(0, 10)}`
      : "was never renewed";
    return `Its Object Lock ${end}. The node renews it when it reaches the bucket`;
  }

  async #keep(): Promise<void> {
    const { place, folder, renewsLocks, lockedUntilMs = 0 } = this.backup.file;
    if (!("bucket" in place)) return;
    const s3 = await this.buckets.client(place);
    this.#clock = s3;
    const { nowMs } = s3;
    if (nowMs < this.#dueMs) return;
    this.#dueMs = nowMs + (renewsLocks ? RETRY_MS : DAY_MS);
    const { lockRuleOf, renewLocks } = await load();
    const rule = await lockRuleOf(s3, this.signal);
    this.#days = rule?.days;
    if (!renewsLocks) return;
    if (!rule) throw new NineError("ENOENT", "the bucket locks no new objects");
    const periodMs = rule.days * DAY_MS;
    // After the bucket's period was shortened, newer objects have locks that end before `lockedUntilMs`.
    if (Math.abs(nowMs + periodMs - lockedUntilMs) > periodMs * RENEWAL_PART) {
      await renewLocks(s3, folder, rule, this.signal);
      await this.backup.save({ lockedUntilMs: nowMs + periodMs });
    }
    this.#lastError = undefined;
  }
}
