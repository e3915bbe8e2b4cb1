import { orAborted } from "../../../lib/async/or_aborted.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import { Errno, errnoOf, errorKindOf, reasonOf } from "../../../os/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import type { ScrubProgress } from "../head/mod.ts";
import { OBJECT, type VaultStore, Watchdog } from "../store/mod.ts";
import type { VaultRow } from "../vault_row.ts";

/** The vault is away, paused or silent, or the reader has stopped. */
const ABSENCES: readonly number[] = [
  Errno.EHOSTUNREACH,
  Errno.ENOTCONN,
  Errno.ENOENT,
  Errno.ENODEV,
  Errno.ETIMEDOUT,
  Errno.EINTR,
  Errno.EPIPE,
  Errno.ECONNRESET,
];

export interface RefusalsHost {
  readonly signal: AbortSignal;
  file(): BackupFile;
  /** Opens the vault without keeping writers out. */
  peek(signal: AbortSignal): Promise<VaultStore>;
  /** Never rejects. */
  save(progress: ScrubProgress): Promise<void>;
}

/**
 * Remembers an object that a reachable vault does not give out, as when a provider has archived it. Uploads still succeed then,
 * and no restore would. The refusal stands until that object can be read, or is gone.
 */
export class ReadRefusals {
  #trying: Promise<void> | undefined;

  constructor(readonly host: RefusalsHost) {}

  /** Resolves when no read of its own runs. */
  get ended(): Promise<void> | undefined {
    return this.#trying;
  }

  /** Makes every failed read of this open vault count, whichever job or command wanted it. */
  watch(vault: VaultStore): VaultStore {
    const get = vault.get.bind(vault);
    vault.get = (name) =>
      get(name).catch(async (thrown) => {
        const isNews = !this.#trying && !this.#refused && OBJECT.test(name) && this.#isRefusal(thrown);
        // A second connection tells a refusal from a vault that has just gone away.
        if (isNews) await this.#try(name);
        throw thrown;
      });
    return vault;
  }

  /** Asks for the refused object again, if there is one. Never rejects. */
  async retry(): Promise<void> {
    await this.#trying;
    if (this.#refused) await this.#try(this.#refused.object);
  }

  addTo(row: VaultRow): VaultRow {
    if (!this.#refused) return row;
    const text = `refuses to give the backup back, so a restore would fail. ${this.#refused.reason}`;
    const command = commandOf("vault", "sync", row.volume);
    return { ...row, risks: [...row.risks ?? [], { kind: "refused-read", text, command }] };
  }

  get #refused(): ScrubProgress["refused"] {
    return this.host.file().memory.scrub?.refused;
  }

  #try(object: string): Promise<void> {
    return this.#trying ??= this.#read(object).finally(() => this.#trying = undefined);
  }

  async #read(object: string): Promise<void> {
    const watchdog = new Watchdog();
    const over = new AbortController();
    const signal = AbortSignal.any([this.host.signal, over.signal]);
    let vault: VaultStore | undefined;
    const watched = <T>(call: Promise<T>): Promise<T> =>
      watchdog.orStalled(watchdog.watch(orAborted(call, signal), { movedMs: () => vault?.movedMs ?? 0 }));
    try {
      vault = await watched(this.host.peek(signal));
      await watched(vault.get(object));
      await this.#record(undefined);
    } catch (thrown) {
      // The updates report a vault that does not even open.
      if (vault && this.#isRefusal(thrown)) await this.#record({ object, reason: reasonOf(thrown) });
      else if (errorKindOf(thrown) === "unreadable-object") await this.#record(undefined);
    } finally {
      over.abort();
      vault?.close();
    }
  }

  /** A pass is due as soon as the refusal ends, since it may have concerned other objects too. */
  async #record(refused: ScrubProgress["refused"]): Promise<void> {
    if (JSON.stringify(refused) === JSON.stringify(this.#refused)) return;
    await this.host.save({ ...this.host.file().memory.scrub, dueMs: Date.now(), refused });
  }

  #isRefusal(thrown: unknown): boolean {
    if (this.host.signal.aborted || ABSENCES.includes(errnoOf(thrown))) return false;
    // A disk answers EIO for a bad sector, which is damage, and after it was pulled out.
    return errnoOf(thrown) !== Errno.EIO ||
      !("path" in this.host.file().place) && errorKindOf(thrown) !== "unreadable-object";
  }
}
