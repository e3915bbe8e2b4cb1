/** Compares two trees of files, and decides whether Lux9 has named a difference. */
import type { Buffer } from "node:buffer";
import { lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";

export type Entry =
  | { readonly type: "file"; readonly mode: number; readonly mtimeMs: number; readonly bytes: Buffer }
  | { readonly type: "directory"; readonly mode: number }
  | { readonly type: "symlink"; readonly target: string };

/** The keys are paths from the top of a folder. */
export type Tree = Map<string, Entry>;

export interface Difference {
  readonly path: string;
  readonly problem: string;
}

/** The facts about a folder that decide which words name one of its files. */
export interface Naming {
  /** The folder's path on the machine, and its path in the node's tree. */
  readonly tops: readonly string[];
  /** Synced folders inside it, as paths from its top. */
  readonly innerFolders: readonly string[];
  /** The pattern that ignores a file, by the file's name. */
  readonly ignoredBy: ReadonlyMap<string, string>;
}

/** The manual reserves this directory of a thin folder for old versions. */
const THIN_HISTORY = ".lux9-00000000";

export function readTree(top: string, directory = "", tree: Tree = new Map()): Tree {
  for (const name of readdirSync(join(top, directory))) {
    const path = join(directory, name);
    if (path === THIN_HISTORY) continue;
    const place = join(top, path);
    const stat = lstatSync(place);
    const mode = stat.mode & 0o7777;
    if (stat.isSymbolicLink()) {
      tree.set(path, { type: "symlink", target: readlinkSync(place) });
    } else if (stat.isDirectory()) {
      tree.set(path, { type: "directory", mode });
      readTree(top, path, tree);
    } else {
      tree.set(path, { type: "file", mode, mtimeMs: stat.mtime.getTime(), bytes: readFileSync(place) });
    }
  }
  return tree;
}

/**
 * Lists how `found` differs from `expected`. No copy can equal a file that is still growing, so such a file may be a
 * prefix. `growing` has the size that each had when the backup was requested, and the prefix must be at least that long.
 */
export function differences(
  expected: Tree,
  found: Tree,
  growing: ReadonlyMap<string, number> = new Map(),
): Difference[] {
  return [...new Set([...expected.keys(), ...found.keys()])].sort().flatMap((path) => {
    const problem = problemOf(expected.get(path), found.get(path), growing.get(path));
    return problem === undefined ? [] : [{ path, problem }];
  });
}

function problemOf(expected?: Entry, found?: Entry, prefixBytesMin?: number): string | undefined {
  if (found === undefined) return "is missing";
  if (expected === undefined) return "should not be there";
  if (found.type !== expected.type) return `is a ${found.type} instead of a ${expected.type}`;
  if (found.type === "symlink" && expected.type === "symlink" && found.target !== expected.target) {
    return `points to ${found.target} instead of ${expected.target}`;
  }
  if ("mode" in found && "mode" in expected && found.mode !== expected.mode) {
    return `has the mode ${found.mode.toString(8)} instead of ${expected.mode.toString(8)}`;
  }
  if (found.type !== "file" || expected.type !== "file") return undefined;
  const size = found.bytes.length;
  if (prefixBytesMin !== undefined) {
    if (size < prefixBytesMin) return `has ${size} bytes, but had ${prefixBytesMin} before the backup began`;
    return found.bytes.equals(expected.bytes.subarray(0, size)) ? undefined : "is no prefix of the file";
  }
  if (size !== expected.bytes.length) return `has ${size} bytes instead of ${expected.bytes.length}`;
  if (!found.bytes.equals(expected.bytes)) return "has other contents of the same size";
  if (found.mtimeMs === expected.mtimeMs) return undefined;
  return `has the modification time ${found.mtimeMs} ms instead of ${expected.mtimeMs} ms`;
}

/**
 * Whether `output` has, as a whole word, the path, a directory above it, or the pattern that ignores it. A path may
 * lack its beginning, since the judge never gives one name to two files. The top of a synced folder names nothing,
 * because `status` also prints it when all is well.
 */
export function isNamed(path: string, output: string, { tops, innerFolders, ignoredBy }: Naming): boolean {
  const words = output.split(/\s+/).map((word) => word.replace(/^["'`(]+|["'`),.:;/]+$/g, ""));
  const pattern = ignoredBy.get(basename(path));
  if (pattern !== undefined && words.includes(pattern)) return true;
  for (let covering = path; covering !== "."; covering = dirname(covering)) {
    if (innerFolders.includes(covering)) continue;
    const places = tops.map((top) => join(top, covering));
    // Every directory with rules has a file of this name.
    const candidates = words.filter((word) => word !== "" && word !== ".lux9ignore");
    if (candidates.some((word) => places.some((place) => place.endsWith(join("/", word))))) return true;
  }
  return false;
}
