import type { Disk, DiskFile } from "../disk/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { LogDamage } from "./damage.ts";
import { recoverPadded } from "./padding.ts";
import { Scan } from "./scan.ts";
import {
  readHeader,
  readMark,
  SEGMENT_HEADER,
  type SegmentHeader,
  segmentName,
  segmentsIn,
} from "./segment.ts";
import { SPOOLED, SpoolReader } from "./spools.ts";

/** A segment that is part of the open log. */
export interface KeptSegment extends SegmentHeader {
  readonly index: number;
  readonly file: DiskFile;
  /** The number of its last record, or `first` − 1 if it is empty. */
  last: number;
  /** Where the next record goes. */
  end: number;
}

/** The bytes after the last good record, which recovery truncated. They were appended but never synced. */
export interface TornTail {
  readonly segment: number;
  readonly offset: number;
  /** How many bytes were cut off, also in later segments. */
  readonly bytes: number;
  /** The number of the first truncated record. */
  readonly first: number;
}

export interface Recovered {
  readonly segments: KeptSegment[];
  /** Number of the last record. */
  readonly last: number;
  /** Records up to this number are known to be durable. */
  readonly synced: number;
  readonly torn: TornTail | undefined;
  readonly damage: LogDamage[];
  /** Greater than the number of every segment that was found. */
  readonly nextSegment: number;
}

interface Found {
  readonly index: number;
  readonly path: string;
  readonly file: DiskFile;
  readonly size: number;
  readonly header: SegmentHeader | undefined;
  readonly synced: number;
}

/**
 * Recovers a log after any kind of stop. The records that it keeps
 *
 * 1. are consecutive, apart from damage;
 * 2. include all that the last mark calls durable;
 * 3. end before the first missing record that was not durable, since later records may depend on it.
 *
 * So a bad record up to the mark is damage, and later records are kept. A bad record past the mark begins the
 * torn tail, which is truncated. The truncation is durable on return: otherwise old records could reappear
 * after a new one.
 */
export function recover(
  disk: Disk,
  folder: string,
  after: number,
  onApplied: (path: string) => void,
): Recovered {
  const all = segmentsIn(disk, folder).map((index): Found => {
    const path = `${folder}/${segmentName(index)}`;
    const file = disk.open(path);
    const header = readHeader(file, path);
    if (header !== undefined) recoverPadded(file, header.salt, readMark(file));
    return { index, path, file, size: file.size(), header, synced: readMark(file) };
  });
  const nextSegment = (all.at(-1)?.index ?? 0) + 1;
  const found = withoutApplied(all, after, onApplied);
  const synced = Math.max(0, ...found.map(({ synced }) => synced));
  using spools = new SpoolReader(disk, folder);
  const state: State = { segments: [], damage: [], torn: undefined, after, expected: undefined, spools };
  for (let i = 0; i < found.length; i++) {
    if (keep(found, i, synced, state)) continue;
    cutAt(disk, folder, found, i, state);
    break;
  }
  const last = (state.expected ?? after + 1) - 1;
  // Records that are marked as durable are missing from the end.
  if (last < synced && found.length > 0) {
    const { index, size } = found[found.length - 1];
    state.damage.push({ segment: index, offset: size, bytes: 0, first: last + 1, last: synced });
  }
  return { ...state, last: Math.max(last, synced), synced, nextSegment };
}

/** Closes the segments that hold only records up to `after`, and passes each to `onApplied`. */
function withoutApplied(all: readonly Found[], after: number, onApplied: (path: string) => void): Found[] {
  const start = Math.max(
    0,
    all.findLastIndex(({ header }) => header !== undefined && header.first <= after + 1),
  );
  for (const { path, file } of all.slice(0, start)) {
    file.close();
    onApplied(path);
  }
  return all.slice(start);
}

interface State {
  readonly segments: KeptSegment[];
  readonly damage: LogDamage[];
  torn: TornTail | undefined;
  readonly after: number;
  readonly spools: SpoolReader;
  /** The number of the next record; undefined before the first segment. */
  expected: number | undefined;
}

/** Keeps the good part of a segment. Returns false if the log ends in or before that segment. */
function keep(all: readonly Found[], at: number, synced: number, state: State): boolean {
  const { header, index, path, file, size } = all[at];
  const next = all[at + 1]?.header;
  const expected = state.expected ?? state.after + 1;
  if (header === undefined) {
    if (expected > synced) return false;
    // All its records are lost. The next good segment shows how many they were.
    const last = (all.slice(at + 1).find(({ header }) => header !== undefined)?.header?.first ?? synced + 1) -
      1;
    if (last >= expected) {
      state.damage.push({ segment: index, offset: 0, bytes: size, first: expected, last });
    }
    state.expected = Math.max(expected, last + 1);
    file.close();
    return true;
  }
  if (header.first > expected) {
    // Only a gap after another segment can be a torn tail. Before the first segment it is always damage.
    if (state.expected !== undefined && expected > synced) return false;
    const before = state.segments.at(-1);
    const place = { segment: before?.index ?? index, offset: before?.end ?? 0, bytes: 0 };
    state.damage.push({ ...place, first: expected, last: header.first - 1 });
  } else if (header.first < expected && state.expected !== undefined) {
    throw new NineError("EIO", `${path} starts with record ${header.first} instead of ${expected}`);
  }
  const kept: KeptSegment = { ...header, index, file, last: header.first - 1, end: SEGMENT_HEADER };
  state.segments.push(kept);
  if (next !== undefined && next.first - 1 <= synced) {
    // The whole segment is durable, so replay checks it.
    finish(kept, size, next.first, state);
    return true;
  }
  return scanAll(kept, synced, state);
}

function scanAll(kept: KeptSegment, synced: number, state: State): boolean {
  const scan = new Scan(kept.file, kept.salt, kept.first);
  for (;;) {
    const offset = scan.at;
    const first = scan.expected;
    let found = scan.next();
    // A power loss may keep a record and lose its spooled body. Replay checks the bodies that were durable.
    const isUnsynced = found === "record" && first > Math.max(synced, state.after);
    const isSpooled = kept.hasSpools && scan.type >= SPOOLED;
    if (isUnsynced && isSpooled && !state.spools.expand(scan.payload).isWhole) found = "bad";
    if (found !== "record") {
      if (found === "end") break;
      if (first > synced) {
        finish(kept, offset, first, state);
        return false;
      }
      const more = scan.resume();
      const last = more ? scan.expected - 1 : synced;
      const bytes = (more ? scan.at : scan.size) - offset;
      state.damage.push({ segment: kept.index, offset, bytes, first, last });
      if (more) continue;
      finish(kept, scan.size, Math.max(first, synced + 1), state);
      return true;
    }
  }
  finish(kept, scan.at, scan.expected, state);
  return true;
}

function finish(kept: KeptSegment, end: number, expected: number, state: State): void {
  kept.end = end;
  kept.last = expected - 1;
  state.expected = expected;
}

/**
 * Ends the log at `state`: truncates the last kept segment, and removes the other segments from `from` on.
 */
function cutAt(disk: Disk, folder: string, found: readonly Found[], from: number, state: State): void {
  const kept = state.segments.at(-1);
  const isKept = kept?.index === found[from].index;
  const gone = found.slice(isKept ? from + 1 : from);
  let bytes = gone.reduce((sum, { size }) => sum + size, 0);
  // Remove the newest first, so that the next recovery can finish the job after a crash.
  for (const { path, file } of gone.reverse()) {
    file.close();
    disk.remove(path);
  }
  if (gone.length > 0) disk.syncFolderBlocking(folder);
  if (isKept) {
    bytes += found[from].size - kept.end;
    kept.file.truncate(kept.end);
    kept.file.syncBlocking();
  }
  state.torn = {
    segment: found[from].index,
    offset: isKept ? kept.end : 0,
    bytes,
    first: state.expected ?? 1,
  };
}
