/** What a vault has promised. It is written from the manual, and uses none of the archive's code. */
export const DAY_MS = 86_400_000;
export const RETENTION = { everything: 3, hourly: 3, daily: 15 };

export interface Confirmed {
  /** The size of each file, which decides its bytes. */
  readonly files: ReadonlyMap<string, number>;
  /** The true time, and what the user passes to `--at`. */
  readonly timeMs: number;
  readonly at: string;
  /** A snapshot, or the last state of a revoked node. */
  isPinned?: boolean;
}

export class ArchiveModel {
  readonly confirmed: Confirmed[] = [];
  /** The times of all updates. One that was killed may have stored a state too. */
  readonly attemptsMs: number[] = [];

  /** The states that must still restore. */
  owed(nowMs: number): Confirmed[] {
    return this.confirmed.filter(({ timeMs, isPinned }) => {
      if (isPinned !== undefined) return isPinned;
      const replacedMs = this.attemptsMs.find((ms) => ms > timeMs) ?? Infinity;
      const isLastOfDay = Math.floor(replacedMs / DAY_MS) !== Math.floor(timeMs / DAY_MS);
      return nowMs - replacedMs <= DAY_MS * (isLastOfDay ? RETENTION.daily : RETENTION.everything);
    });
  }
}
