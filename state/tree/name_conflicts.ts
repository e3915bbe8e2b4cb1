import { createHash } from "node:crypto";
import {
  compareBytes,
  compareText,
  conflictName,
  isSameContent,
  type NodeId,
  versionId,
} from "../entries/mod.ts";
import type { EdgeRow, NodeRow } from "./rows.ts";

/** Orders edges of different nodes that claim one name, the winner first: the highest (counter, author). */
function compareRivals(a: EdgeRow, b: EdgeRow): number {
  return b.counter - a.counter || compareText(b.author, a.author) || compareText(b.node, a.node) ||
    compareText(b.slot, a.slot);
}

/** The outcome for all edges that claim one name. */
export interface NameOutcome {
  /** Directories merge. The first represents them all. */
  readonly directories: readonly EdgeRow[];
  /** The file that gets the name, unless a directory does. */
  readonly winner: EdgeRow | undefined;
  /** Files that get a conflict name. */
  readonly losers: readonly EdgeRow[];
  /** Hidden files: duplicates of the winner or of a loser, and files that one of those supersedes. */
  readonly duplicates: readonly EdgeRow[];
}

/** The parts of two files that are compared. */
type File = Pick<NodeRow, "attributes" | "content" | "xattrs">;

/**
 * Decides between the live edges that claim one name in a shown directory.
 *
 * Of different files, one keeps the name and the others get conflict names:
 *
 *     A: creates f = "a"
 *     B: creates f = "b"
 *     Both show: f = "b", f.conflict-… = "a"
 *
 * Identical files are no conflict:
 *
 *     A: creates f = "same"
 *     B: creates f = "same"
 *     Both show: f = "same"
 *
 * Directories merge:
 *
 *     A: creates d/x
 *     B: creates d/y
 *     Both show: d/x, d/y
 *
 * A directory beats a file whatever the counters, so that paths through it stay valid:
 *
 *     A: mkdir n
 *     B: creates the file n
 *     Both show: n/, n.conflict-…
 */
export function decideName(
  rivals: readonly EdgeRow[],
  file: (node: NodeId) => File | undefined,
): NameOutcome {
  const sorted = [...rivals].sort(compareRivals);
  const directories = sorted.filter((row) => row.directory);
  const others = sorted.filter((row) => !row.directory);
  const files: EdgeRow[] = [];
  const duplicates: EdgeRow[] = [];
  const isNewer = (row: EdgeRow, than: EdgeRow) =>
    supersedes(row, file(than.node)) && !supersedes(than, file(row.node));
  for (const row of others) {
    const isThere = files.some(({ node }) => node === row.node || areIdentical(file(node), file(row.node))) ||
      others.some((other) => isNewer(other, row));
    (isThere ? duplicates : files).push(row);
  }
  // Only forged records can make every file superseded by another.
  if (files.length === 0 && duplicates.length > 0) files.push(duplicates.shift()!);
  return directories.length > 0
    ? { directories, winner: undefined, losers: files, duplicates }
    : { directories, winner: files[0], losers: files.slice(1), duplicates };
}

/**
 * Whether a revived file supersedes `other`. It does if it was saved over `other` by a rename, a concurrent
 * write built on the saved contents, and `other` still has just those contents. The result is as after a plain
 * rename.
 *
 *     A: mv tmp f (a save)
 *     B: edits tmp
 *     Both show: f with B's edit
 */
function supersedes({ saved }: EdgeRow, other: File | undefined): boolean {
  return saved !== undefined && other?.attributes?.kind === "file" &&
    isSameContent(saved, other.content ?? NOTHING);
}

/** Whether the file of `row` is shown in place of `other`, which has the same name. */
export function represents(row: EdgeRow, other: EdgeRow, file: (node: NodeId) => File | undefined): boolean {
  return row.node === other.node || areIdentical(file(row.node), file(other.node)) ||
    supersedes(row, file(other.node));
}

/** Whether two files are equal, apart from mode, owner and times. */
export function areIdentical(a: File | undefined, b: File | undefined): boolean {
  if (!a?.attributes || !b?.attributes) return false;
  const one = a.attributes;
  const two = b.attributes;
  return one.kind === two.kind && one.target === two.target && one.rdev === two.rdev &&
    isSameContent(a.content ?? NOTHING, b.content ?? NOTHING) && a.xattrs.size === b.xattrs.size &&
    a.xattrs.entries().every(([name, value]) => {
      const other = b.xattrs.get(name);
      return other !== undefined && compareBytes(value, other) === 0;
    });
}

const NOTHING = { size: 0, descriptor: new Uint8Array() };

/**
 * Assigns conflict names to all losers in one directory. Each gets 8 digits of its hash. The digits double
 * while the name is taken by another edge or by a loser with a lower hash, which in practice needs a
 * deliberate collision.
 */
export function conflictNames(
  losers: readonly EdgeRow[],
  isTaken: (name: string) => boolean,
): Map<EdgeRow, string> {
  const names = new Map<EdgeRow, string>();
  const given = new Set<string>();
  const hashed = losers.map((row) => ({ row, hash: hashOf(row) }));
  for (const { row, hash } of hashed.sort((a, b) => compareText(a.hash, b.hash))) {
    const author = row.version?.stamp.author ?? row.author;
    let digits = 8;
    let name = conflictName(row.name, author, hash.slice(0, digits));
    while (isTaken(name) || given.has(name)) {
      digits *= 2;
      // Past the hash's 64 digits, hash again, so that the loop ends whatever names exist.
      const longer = digits <= 64 ? hash.slice(0, digits) : hashText(hash + digits);
      name = conflictName(row.name, author, longer);
    }
    given.add(name);
    names.set(row, name);
  }
  return names;
}

/** Hashes the losing change: the version if there is one, otherwise the edge. */
function hashOf({ node, slot, version, counter, author, name }: EdgeRow): string {
  return version
    ? hashText(`${node} ${versionId(version.stamp)}`)
    : hashText(`${node} ${slot} ${counter} ${author} ${name}`);
}

function hashText(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
