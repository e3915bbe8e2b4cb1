import { orAborted } from "../../../lib/async/or_aborted.ts";
import { pause } from "../../../lib/async/pause.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import type { Damage, ScrubProgress } from "../head/mod.ts";
import { runJob } from "../job/mod.ts";
import { HEADS, type VaultStore, Watchdog } from "../store/mod.ts";
import { afterFullRead, afterStep, FIRST_PASS_MS, isScrubDue } from "./scrub_rules.ts";
import { watchedStore } from "./watched_store.ts";

const STEP_MS = 10_000;
/** A command that runs without a node has only one step. */
const COMMAND_STEP_MS = 30_000;
/** A step overdraws the budget by at most this much. */
const REMOTE_STEP_BYTES = 128 * 1024 * 1024;
/** After a step, the node rests this many times as long. */
const REST_FACTOR = 4;
const REST_MS_MAX = 2 * 60_000;
/** Each attempt starts a Worker, and may be billed. */
const RETRY_MS = 15 * 60_000;
/** After `vault sync`, the disk stays idle for this long, so that it can be unmounted. */
const UNMOUNT_MS = 30_000;

/** The backups of a node take turns, so that many of them cost no more than one. */
const TURN = new Serial();

export interface ScrubberHost {
  readonly work: string;
  readonly signal: AbortSignal;
  file(): BackupFile;
  isUpdating(): boolean;
  /** Opens the vault without keeping writers out. */
  peek(signal: AbortSignal): Promise<VaultStore>;
  save(progress: ScrubProgress): Promise<void>;
  /** Resolves when the next update is sure to repair it. */
  onDamage(damage: Damage): Promise<void>;
  onError(errno: number, text: string): void;
}

/** Reads all objects of a backup in passes, in short steps that take no lock (docs/design/vaults.md#scrubbing). */
export class Scrubber {
  #running: Promise<void> | undefined;
  #interruption = new AbortController();
  #quietUntilMs = 0;
  #lastError: string | undefined;

  constructor(readonly host: ScrubberHost) {}

  /** Resolves when no step runs. */
  get ended(): Promise<void> | undefined {
    return this.#running;
  }

  /** Reads in the background for as long as that is due. Call whenever the vault has been reached. */
  resume(): void {
    this.#running ??= this.#run().finally(() => this.#running = undefined);
  }

  /** For a process that ends with its command. */
  async stepNow(): Promise<void> {
    try {
      if (await this.#isDue()) await this.#step(COMMAND_STEP_MS, this.host.signal);
    } catch (thrown) {
      this.#failed(thrown);
    }
  }

  /** Lets go of the vault's disk for a while. */
  release(): void {
    this.#quietUntilMs = Math.max(this.#quietUntilMs, performance.now() + UNMOUNT_MS);
    this.#interruption.abort(new NineError("EINTR", "The disk may be unmounted now"));
  }

  /** Call when a command that began at that time has read every object. */
  noteFullRead(beganMs: number): Promise<void> {
    return this.host.save(afterFullRead(beganMs));
  }

  async #run(): Promise<void> {
    this.#interruption = new AbortController();
    const signal = AbortSignal.any([this.host.signal, this.#interruption.signal]);
    const mayRead = () =>
      !signal.aborted && !this.host.isUpdating() && performance.now() >= this.#quietUntilMs;
    try {
      for (let goesOn = true; goesOn && mayRead() && await this.#isDue();) {
        const turn = TURN.run(async () => {
          if (!mayRead()) return false;
          const beganMs = performance.now();
          const hasRead = await this.#step(STEP_MS, signal);
          await pause(Math.min(REST_MS_MAX, (performance.now() - beganMs) * REST_FACTOR), signal);
          return hasRead;
        });
        goesOn = await orAborted(turn, signal);
      }
    } catch (thrown) {
      if (!signal.aborted) this.#failed(thrown);
    }
  }

  async #isDue(): Promise<boolean> {
    const { head, scrub } = this.host.file().memory;
    if (head?.checkpoint === undefined) return false;
    if (scrub) return isScrubDue(scrub, Date.now());
    await this.host.save({ dueMs: Date.now() + FIRST_PASS_MS });
    return false;
  }

  /** Returns false if the vault has a head that no update has dealt with yet. It may also be another disk then. */
  async #step(durationMsMax: number, signal: AbortSignal): Promise<boolean> {
    const { place, memory: { head, headName, scrub } } = this.host.file();
    const beganMs = Date.now();
    if (!head || !headName || !scrub || !isScrubDue(scrub, beganMs)) return false;
    const isRemote = !("path" in place);
    const job = {
      head,
      work: this.host.work,
      after: scrub.pass?.after ?? "",
      bytesMax: isRemote ? REMOTE_STEP_BYTES : Infinity,
      durationMsMax,
    };
    // A disk that hangs must not keep the turn from the other vaults.
    const watchdog = new Watchdog();
    const over = new AbortController();
    signal = AbortSignal.any([signal, over.signal]);
    let vault: VaultStore | undefined;
    try {
      const opening = this.host.peek(signal);
      vault = await watchdog.orStalled(watchdog.watch(orAborted(opening, signal)));
      const store = watchedStore(vault, watchdog);
      const hasHead = async () => {
        const heads = await watchdog.orStalled(orAborted(store.list(HEADS), signal));
        return heads.toSorted().at(-1)?.startsWith(headName) === true;
      };
      if (!await hasHead()) return false;
      const read = await watchdog.orStalled(runJob("scrub", job, { store, signal }));
      // A later head may have made the objects unnecessary, so the next step looks at them again.
      const isInDoubt = read.damage.size > 0 && !await hasHead();
      if (read.damage.size > 0 && !isInDoubt) await orAborted(this.host.onDamage(read.damage), signal);
      const after = isInDoubt ? read.soundUpTo : read.after;
      // Otherwise a command has read everything meanwhile, or the disk was exchanged.
      if (this.host.file().memory.scrub === scrub) {
        await this.host.save(afterStep(scrub, { beganMs, bytes: read.bytes, after, isRemote }));
      }
      this.#lastError = undefined;
      return true;
    } finally {
      over.abort(new NineError("EINTR", "The step has ended"));
      vault?.close();
    }
  }

  #failed(thrown: unknown): void {
    const errno = errnoOf(thrown);
    // The row shows a vault that is away or paused, and the next update that reaches it resumes the pass.
    if (errno === Errno.EHOSTUNREACH || errno === Errno.ENOTCONN || errno === Errno.ENOENT) return;
    if (!this.host.file().memory.scrub?.refused) this.#quietUntilMs = performance.now() + RETRY_MS;
    const reason = reasonOf(thrown);
    if (reason !== this.#lastError) this.host.onError(errno, `It could not be read back: ${reason}`);
    this.#lastError = reason;
  }
}
