import { createHash } from "node:crypto";
import { Serial } from "../../lib/async/serial.ts";
import { Slice } from "../../lib/async/turns.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { ignoreErrno } from "../../os/mod.ts";

/** As many as the cache has results. */
const OUTPUTS_MAX = 100_000;
/** An eviction leaves more outputs than this, so a smaller table has forgotten none. */
const NEARLY_FULL = 0.9 * OUTPUTS_MAX;
const SAVE_DELAY_MS = 100;
/** How far the time of an output that keeps changing several times a second may run ahead of the clock. */
const LEAD_MS_MAX = 10_000;
const LINE = /^([0-9a-f]{16}) (\d+) (\d{1,15});$/gm;

interface Seen {
  readonly version: number;
  readonly timeMs: number;
}

/**
 * The modification times of computed files. The times of the inputs are not enough: a new module, a removed input or a
 * restored old file changes an output too, and `make` and `rsync` would miss that. So each output's last version is
 * remembered, and another version gets the present time.
 */
export class ChangeTimes {
  /** By a hash of the path, which may have a secret argument. The last changed one comes last. */
  readonly #seen = new Map<string, Seen>();
  readonly #unsaved = new Set<string>();
  readonly #saves = new Serial();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #linesInFile = 0;
  /** A killed node may have shown times up to this one without saving them. */
  #loadedMs = 0;
  #urgentSave: Promise<void> | undefined;

  /** `file` is a log in which the last line for an output counts. Without it, nothing outlasts a restart. */
  constructor(readonly file?: string, readonly now: () => number = Date.now) {}

  /**
   * Set while a time that is ahead of the clock is being saved. Wait for it before showing a time: a node that is killed
   * and restarted would give the same second to another version.
   */
  get urgentSave(): Promise<void> | undefined {
    return this.#urgentSave;
  }

  async load(): Promise<void> {
    this.#loadedMs = this.now();
    const text = this.file && await ignoreErrno(["ENOENT", "EACCES", "EIO"], Deno.readTextFile(this.file));
    const slice = new Slice();
    for (const [, key, version, timeMs] of text?.matchAll(LINE) ?? []) {
      this.#set(key, { version: Number(version), timeMs: Number(timeMs) });
      this.#linesInFile++;
      await slice.yieldIfDue();
    }
  }

  /** The time to show, in ms since 1970. `mtimeSec` is the latest of the inputs, and version 0 an unknown result. */
  changedMs(
    path: string,
    { version, mtimeSec = 0 }: { version: number; mtimeSec?: number },
  ): number | undefined {
    const key = createHash("sha256").update(path).digest("hex").slice(0, 16);
    const seen = this.#seen.get(key);
    let timeMs = Math.max(mtimeSec * 1000, seen?.timeMs ?? 0);
    if (version === 0) return seen && timeMs;
    const nowMs = this.now();
    // A forgotten output may have changed, and a needless copy does less harm than a missed one.
    if (seen === undefined && this.#seen.size > NEARLY_FULL) timeMs = Math.max(timeMs, nowMs);
    const isChanged = seen !== undefined && seen.version !== version;
    if (isChanged) timeMs = Math.max(timeMs, timeAfter(Math.max(seen.timeMs, this.#loadedMs), nowMs));
    if (timeMs === seen?.timeMs) return timeMs;
    this.#set(key, { version, timeMs });
    if (this.file !== undefined) {
      this.#unsaved.add(key);
      if (isChanged && timeMs > nowMs) this.#saveUrgently();
      else this.#timer ??= setTimeout(() => this.save(), SAVE_DELAY_MS);
    }
    return timeMs;
  }

  async save(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    await this.#saves.run(async () => {
      if (this.file === undefined || this.#unsaved.size === 0) return;
      try {
        await this.#write(this.file);
      } catch {
        // A full disk must not fail a read. The next save writes everything again.
        this.#linesInFile = Infinity;
      }
    });
  }

  #saveUrgently(): void {
    const saving = this.save().then(() => {
      if (this.#urgentSave === saving) this.#urgentSave = undefined;
    });
    this.#urgentSave = saving;
  }

  async #write(file: string): Promise<void> {
    const append = this.#linesInFile < 2 * this.#seen.size + 1000;
    const keys = [...append ? this.#unsaved : this.#seen.keys()];
    this.#unsaved.clear();
    // A killed node may have left half a line.
    let text = "\n";
    const slice = new Slice();
    for (const key of keys) {
      const seen = this.#seen.get(key);
      if (seen) text += `${key} ${seen.version} ${seen.timeMs};\n`;
      await slice.yieldIfDue();
    }
    await Deno.writeTextFile(append ? file : `${file}.new`, text, { append, mode: 0o600 });
    if (!append) await Deno.rename(`${file}.new`, file);
    this.#linesInFile = keys.length + (append ? this.#linesInFile : 0);
  }

  #set(key: string, seen: Seen): void {
    this.#seen.delete(key);
    this.#seen.set(key, seen);
    evictOldest(this.#seen, OUTPUTS_MAX);
  }
}

/** The time of the next version. rsync and 9P2000 see only whole seconds, so it lies in a later second than the last. */
function timeAfter(lastMs: number, nowMs: number): number {
  const leadMs = lastMs - nowMs;
  // A greater lead comes from an input's date or a wrong clock, and not from frequent changes.
  const isAtLimit = leadMs > LEAD_MS_MAX - 1000 && leadMs < LEAD_MS_MAX + 1000;
  return isAtLimit ? lastMs + 1 : Math.max(nowMs, (Math.floor(lastMs / 1000) + 1) * 1000);
}
