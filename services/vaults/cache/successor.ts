import type { Backup } from "../backup/backup.ts";

/** Whether a vault's last update could not reach or use it, as when its disk has died. */
export function isUnusable(backup: Backup): boolean {
  return ["away", "failed"].includes(backup.row().state);
}

/** Another vault that has the volume's current files, and so can take the evicted contents instead of an unusable one. */
export function successorOf(old: Backup, all: readonly Backup[]): Backup | undefined {
  return all.find((one) => {
    const { volume, isRemoved, sameAs, memory: { head } } = one.file;
    return one !== old && volume === old.file.volume && !isRemoved && !sameAs &&
      head?.checkpoint !== undefined &&
      one.access.mayWrite() && ["current", "behind", "working"].includes(one.row().state);
  });
}
