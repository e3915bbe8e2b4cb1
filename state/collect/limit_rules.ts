/** Decides which old versions a history loses when it is larger than its size limit. */

/** The approximate size of a past row in the database, with its indexes. */
export const ROW_BYTES = 256;
/** A thin volume's default limit spares last copies for this long after they were replaced or removed. */
export const SPARED_DAYS = 7;
/** The sizes within one class differ by up to this factor. */
const CLASS_FACTOR = 4;
/** A file that is being filled has rows while it is empty, and then only beyond this size. */
const UNFINISHED_BYTES_MIN = 1 << 20;

/** A past state of a file or directory, from record `since` up to, but not including, `until`. */
export interface OldVersion {
  readonly ino: number;
  readonly since: number;
  readonly until: number;
  /** The most that its contents can take. It is 0 if a current file or a snapshot has them too. */
  readonly size: number;
  readonly isDirectory: boolean;
  /** A `spared` version stays even beyond the limit. A `preferred` one is the first to get room within it. */
  readonly standing: "spared" | "preferred" | "ordinary";
}

/** Counts contents, so that chunks which several versions share count once. */
export interface Meter<Version> {
  /** The bytes that `add` would return. */
  measure(version: Version): number;
  /** Returns the bytes of the version that were not counted before. */
  add(version: Version): number;
}

export interface LimitPlan<Version> {
  /** The versions of files that history loses. */
  readonly dropped: readonly Version[];
  /** The record up to which all history is deleted, or 0. */
  readonly floor: number;
  /** The size of the spared versions if they keep history above its limit, and otherwise 0. */
  readonly sparedBytes: number;
}

/**
 * Shares out the limit among the versions of a history that exceeds it. `versions` come newest first.
 *
 * 1. Directories get up to half of the limit. A tree cannot do without them, so all history ends where theirs does.
 * 2. Preferred versions get the room that they need, if it is there.
 * 3. The smallest versions get up to half of the rest, however old they are. So a large removal costs no small file its history.
 * 4. Spared versions stay, whether they fit or not.
 * 5. The other versions get the rest, newest first. One that could never fit does not displace older ones.
 * 6. A dropped version takes along the earlier states of its file that may be unfinished. They would pass for the file's last version.
 */
export function planLimit<Version extends OldVersion>(
  versions: readonly Version[],
  bytesMax: number,
  meter: Meter<Version>,
): LimitPlan<Version> {
  const spared = versions.filter(({ standing }) => standing === "spared");
  const directories = versions.filter(({ isDirectory }) => isDirectory);
  const floor = Math.min(
    directories[Math.floor(bytesMax / 2 / ROW_BYTES)]?.until ?? 0,
    (spared.at(-1)?.until ?? Infinity) - 1,
  );
  const files = versions.filter(({ isDirectory, until }) => !isDirectory && until > floor);
  const kept = new Set<Version>();
  let room = bytesMax - ROW_BYTES * directories.filter(({ until }) => until > floor).length;
  const fits = (version: Version, bytes: number): boolean =>
    ROW_BYTES + version.size <= bytes || ROW_BYTES + meter.measure(version) <= bytes;
  function keep(version: Version): void {
    kept.add(version);
    room -= ROW_BYTES + meter.add(version);
  }

  for (const version of files) if (version.standing === "preferred" && fits(version, room)) keep(version);
  const ordinary = files.filter(({ standing }) => standing === "ordinary");
  for (const version of smallest(ordinary, room / 2)) keep(version);
  const roomBeforeSpared = room;
  for (const version of spared) keep(version);
  const sparedBytes = room < 0 ? roomBeforeSpared - room : 0;
  const roomForLarge = room;
  for (const version of ordinary) {
    if (room < ROW_BYTES) break;
    if (kept.has(version)) continue;
    if (fits(version, room)) keep(version);
    else if (fits(version, roomForLarge)) break;
  }
  const shortened = new Set<number>();
  for (const version of files) {
    const mayBeUnfinished = version.size === 0 || version.size > UNFINISHED_BYTES_MIN;
    if (!kept.has(version)) shortened.add(version.ino);
    else if (shortened.has(version.ino) && mayBeUnfinished && version.standing === "ordinary") {
      kept.delete(version);
    }
  }
  const dropped = versions.filter((version) => !version.isDirectory && !kept.has(version));
  return { dropped, floor: Math.max(floor, floorBelow(kept, dropped)), sparedBytes };
}

/** The versions of the lowest classes of size, as far as whole classes fit. Versions of similar size then go by age alone. */
function smallest<Version extends OldVersion>(versions: readonly Version[], bytesMax: number): Version[] {
  const classes = Map.groupBy(versions, ({ size }) => Math.ceil(Math.log(size + 1) / Math.log(CLASS_FACTOR)));
  const found: Version[][] = [];
  let bytes = 0;
  for (const [, members] of [...classes].sort(([a], [b]) => a - b)) {
    bytes += members.reduce((sum, { size }) => sum + ROW_BYTES + size, 0);
    if (bytes > bytesMax) break;
    found.push(members);
  }
  return found.flat();
}

/**
 * The end of the newest dropped version that is older than all kept ones. History ends there as a whole, which is better than
 * trees that lack files. The empty states that a dropped file had between its versions are not worth keeping such trees for.
 */
function floorBelow(kept: ReadonlySet<OldVersion>, dropped: readonly OldVersion[]): number {
  const shortened = new Set(dropped.map(({ ino }) => ino));
  let oldest = Infinity;
  for (const { ino, size, until, standing } of kept) {
    if (size > 0 || !shortened.has(ino) || standing !== "ordinary") oldest = Math.min(oldest, until);
  }
  return dropped.find(({ until }) => until < oldest)?.until ?? 0;
}
