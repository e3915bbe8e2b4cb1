/**
 * Finds out which files of a volume are in the backup of a folder around its synced folders. It compares the two volumes'
 * names, sizes and times, since exclusions, ignore rules, mounts and one-way folders can each keep a file out of the backup.
 */
import { Slice } from "../../lib/async/turns.ts";
import { type IndexReader, isDirectory, type NodeRow, ROOT_INO } from "../../state/store/mod.ts";
import type { NestedFolder } from "../folders/mod.ts";
import type { FileSample, OuterBackups } from "./health.ts";

const NAMES_AT_ONCE = 500;
const NAMED_MAX = 10;
/** A comparison that takes longer than this is followed by a pause, a multiple of its duration. */
const LONG_COMPARISON_MS = 200;
const PAUSE_FACTOR = 10;
/** exFAT stores times in steps of 10 ms, and FAT in steps of 2 s. */
const FINE_STEP_NS = 10_000_000;
const COARSE_STEP_SEC = 2;

type Index = Pick<IndexReader, "list" | "edge" | "node" | "seq">;

/** A nested folder, with the index of the backup folder's volume. */
export interface ComparedFolder extends NestedFolder {
  readonly outerIndex: Index;
}

/** Keeps the comparison of one volume until either side changes. */
export class OuterBackupsGauge {
  #last: { folders: string; seqs: string; untilMs: number; result: Promise<OuterBackups> } | undefined;

  measure(index: Index, nested: readonly ComparedFolder[]): Promise<OuterBackups> {
    const folders = JSON.stringify(nested.map(({ folder, top, outer }) => [folder, top, outer]));
    const seqs = [index, ...nested.map(({ outerIndex }) => outerIndex)].map(({ seq }) => seq).join();
    const beganMs = performance.now();
    const last = this.#last;
    if (last?.folders === folders && (last.seqs === seqs || beganMs < last.untilMs)) return last.result;
    const next = this.#last = { folders, seqs, untilMs: 0, result: compareWithOuter(index, nested) };
    next.result.then(() => {
      const tookMs = performance.now() - beganMs;
      if (tookMs > LONG_COMPARISON_MS) next.untilMs = performance.now() + tookMs * PAUSE_FACTOR;
    }, () => {
      // The caller gets the error, and the next one tries again.
      if (this.#last === next) this.#last = undefined;
    });
    return next.result;
  }
}

interface Tally {
  readonly nested: ComparedFolder;
  /** The files of which the backup folder's volume has a version. */
  found: number;
  readonly leftOut: FileSample;
}

/** A directory of the volume. Inside a nested folder, `twin` is the same directory in the outer volume, if that has it. */
interface Directory {
  readonly ino: number;
  readonly path: string;
  readonly after: number;
  readonly tally?: Tally;
  readonly twin?: number;
}

async function compareWithOuter(index: Index, folders: readonly ComparedFolder[]): Promise<OuterBackups> {
  const tallies = folders.map((nested): Tally => ({ nested, found: 0, leftOut: { count: 0, paths: [] } }));
  const elsewhere: FileSample = { count: 0, paths: [] };
  function entered(directory: Directory): Directory {
    const tally = tallies.find(({ nested }) => nested.top === directory.path);
    return tally ? { ...directory, tally, twin: inoOf(tally.nested) } : directory;
  }
  const slice = new Slice();
  for (const waiting = [entered({ ino: ROOT_INO, path: "", after: 0 })]; waiting.length > 0;) {
    const directory = waiting.pop()!;
    const { tally, twin } = directory;
    const page = index.list(directory.ino, directory.after, NAMES_AT_ONCE);
    if (page.length === NAMES_AT_ONCE) waiting.push({ ...directory, after: page.at(-1)!.eid });
    for (const { name, node } of page) {
      const path = `${directory.path}/${name}`;
      const stored = twin === undefined ? undefined : tally!.nested.outerIndex.edge(twin, name)?.ino;
      if (isDirectory(node)) waiting.push(entered({ ino: node.ino, path, after: 0, tally, twin: stored }));
      else if (tally === undefined) addTo(elsewhere, path);
      else {
        const copy = stored === undefined ? undefined : tally.nested.outerIndex.node(stored);
        if (copy) tally.found++;
        if (!copy || !isSameFile(node, copy)) addTo(tally.leftOut, path.slice(tally.nested.top.length + 1));
      }
      await slice.yieldIfDue();
    }
  }
  const covered: OuterBackups["folders"][number][] = [];
  for (const { nested: { folder, top, outer }, found, leftOut } of tallies) {
    if (found > 0 || leftOut.count === 0) {
      covered.push({ folder, outer: { folder: outer.folder, volume: outer.volume }, leftOut });
    } else {
      for (const path of leftOut.paths) addTo(elsewhere, `${top}/${path}`);
      elsewhere.count += leftOut.count - leftOut.paths.length;
    }
  }
  return { folders: covered, elsewhere };
}

function inoOf({ outerIndex, outer }: ComparedFolder): number | undefined {
  let ino: number | undefined = ROOT_INO;
  for (const name of outer.top.split("/").slice(1)) ino = ino && outerIndex.edge(ino, name)?.ino;
  return ino;
}

/** `copy` has the time that the disk gave the file, which may be a rounded one. Contents have other ids in each volume. */
function isSameFile(file: NodeRow, copy: NodeRow): boolean {
  if (isDirectory(copy) || file.size !== copy.size || file.target !== copy.target) return false;
  if (file.target !== "") return true;
  const apartSec = Math.abs(file.mtime.sec - copy.mtime.sec + (file.mtime.nsec - copy.mtime.nsec) / 1e9);
  if (copy.mtime.nsec === 0) return apartSec <= COARSE_STEP_SEC;
  const isRounded = copy.mtime.nsec % FINE_STEP_NS === 0;
  // SMB and NTFS round to 100 ns, and some servers to a microsecond.
  return apartSec * 1e9 <= (isRounded ? FINE_STEP_NS : 1000);
}

function addTo(sample: FileSample, path: string): void {
  if (sample.count++ < NAMED_MAX) sample.paths.push(path);
}
