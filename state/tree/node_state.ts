import {
  type Attributes,
  type Base,
  baseOf,
  type Candidate,
  compareStamps,
  compareText,
  compareTimes,
  type Content,
  type Facts,
  isSameContent,
  type NodeId,
  type Slot,
  type Stamp,
  type Stored,
  type Time,
  type Touch,
  type Version,
  versionsByRemoval,
} from "../entries/mod.ts";
import type { EdgeRow } from "./rows.ts";

/**
 * A node's state according to its own entries alone: its live places, its contents and its conflict files.
 */
export interface NodeState {
  /** The winning edge of each place, sorted by slot. */
  readonly places: readonly HardLink[];
  /** The winning version. Before a text merge, the newest of `sides`. */
  readonly content: Version | undefined;
  /** The versions to merge as text, oldest first: none, or at least two. */
  readonly sides: readonly Version[];
  /** Losing versions, shown as conflict files next to the place `beside`. */
  readonly losers: readonly Version[];
  readonly beside: HardLink | undefined;
}

export interface HardLink {
  readonly slot: Slot;
  readonly edge: Candidate;
  /** By the node's own entries. The caller also revives a removed directory that has live entries. */
  readonly alive: boolean;
  /** See `EdgeRow.saved`. */
  readonly saved?: Stored;
}

/** Asks for a text merge, which the tree cannot do itself since it never reads contents. */
export interface MergeRequest {
  readonly node: NodeId;
  /** The common ancestor of all sides; undefined for the empty file. */
  readonly base: Base | undefined;
  /** At least two, oldest first. */
  readonly sides: readonly Version[];
}

/**
 * Merges text with `mergeText`, which depends on the bytes alone, so every replica gets the same result.
 * Returns `unmergeable` if mergeText fails, or while bytes are missing here (the node is refreshed when they
 * arrive). Then the newest side wins and the others are conflict files.
 */
export type Merger = (
  request: MergeRequest,
) => Pick<Content, "size" | "descriptor"> | "unmergeable";

/**
 * Applies the merge rules for contents and removals. For a directory, `position` is its effective edge after
 * cycles are broken.
 *
 * Contents belong to the node and not to a name, so a write follows a concurrent move:
 *
 *     A: mv f g
 *     B: writes "new" to f
 *     Both show: g = "new"
 *
 * A removal affects only its own name, so a concurrent hard link keeps the file:
 *
 *     A: ln f g
 *     B: rm f
 *     Both show: g
 *
 * A removal deletes only the versions that the remover had seen, so a concurrent write revives the file:
 *
 *     A: rm f
 *     B: writes "new" to f
 *     Both show: f = "new"
 *
 * A change of attributes does not revive it:
 *
 *     A: rm f
 *     B: chmod 600 f
 *     Both show: no f
 *
 * Removing one of several names leaves the contents to the other names, and so deletes no write
 * (docs/design/replication.md#conflicts-and-merges). With hard links f and g:
 *
 *     A: writes "new" to f, rm f
 *     B: rm g
 *     Both show: "new", under the name with the newer tombstone
 */
export function nodeStateOf(facts: Facts, position?: Candidate): NodeState {
  const links = [...facts.places.keys()].sort(compareText).map((slot): HardLink => {
    const edge = slot === "" && position || (facts.places.get(slot) as readonly Candidate[])[0];
    return { slot, edge, alive: facts.attributes !== undefined && !edge.removed };
  });
  const none = { content: undefined, sides: [], losers: [], beside: undefined };
  if (!facts.attributes || facts.attributes.kind !== "file" || links.length === 0) {
    return { places: links, ...none };
  }
  const alive = links.find((link) => link.alive);
  if (alive) return { places: links, ...contentOf(facts.versions, facts.lost), beside: alive };

  // Every name has a tombstone. Versions that the tombstones do not cover revive the name that was removed
  // last. The covered versions stay deleted.
  const last = links.reduce((a, b) => compareStamps(a.edge.stamp, b.edge.stamp) >= 0 ? a : b);
  const { unseen: { versions, lost }, kept: beside, gone } = versionsByRemoval(facts);
  if (versions.length === 0 && lost.length === 0) {
    return { places: links, ...none, losers: beside, beside: beside.length > 0 ? last : undefined };
  }
  const { saved } = last.edge.removed!;
  const isNewer = saved !== undefined &&
    ![...gone, ...beside].some((version) => isSameContent(version, saved));
  const revived = { ...last, alive: true, ...isNewer ? { saved } : {} };
  const content = versions.length > 0
    ? contentOf(versions, lost)
    : contentOf(lost.slice(0, 1), lost.slice(1));
  return {
    places: links.map((link) => link === last ? revived : link),
    ...content,
    losers: [...content.losers, ...beside],
    beside: revived,
  };
}

/**
 * Decides between concurrent versions. Versions with equal contents count as one, the newest. If all are
 * text, they are merged (`mergeText`). Otherwise the last writer wins, and the others become conflict files:
 *
 *     A: writes "a" to f.bin
 *     B: writes "b" to f.bin
 *     Both show: f.bin = "b", f.bin.conflict-… = "a"
 */
function contentOf(
  versions: readonly Version[],
  lost: readonly Version[],
): Pick<NodeState, "content" | "sides" | "losers"> {
  const distinct = distinctContents(versions);
  const merged = distinct.length > 1 && versions.every(({ text }) => text);
  return {
    content: versions[0],
    sides: merged ? distinct.toReversed() : [],
    losers: merged ? distinctContents(lost) : distinctContents([...distinct.slice(1), ...lost]),
  };
}

/** Keeps the first of each group of versions with equal contents. */
function distinctContents(versions: readonly Version[]): readonly Version[] {
  if (versions.length < 2) return versions;
  return versions.filter((version, i) => versions.findIndex((other) => isSameContent(version, other)) === i);
}

/** Merges the sides of a text. If that fails, all sides but the newest become conflict files. */
export function afterMerge(node: NodeId, state: NodeState, merge: Merger): NodeState {
  const { content, sides, losers } = state;
  if (!content || sides.length === 0) return state;
  const base = baseOf(sides);
  const merged = base === "nothing" ? "unmergeable" : merge({ node, base, sides });
  if (merged === "unmergeable") {
    return { ...state, sides: [], losers: distinctContents([...sides.slice(0, -1).reverse(), ...losers]) };
  }
  const mtime = sides.map((side) => side.mtime).reduce((a, b) => compareTimes(a, b) >= 0 ? a : b);
  return { ...state, content: { ...content, ...merged, mtime } };
}

/**
 * The attributes with the times that users see. Of all writes that affect mtime or ctime, the one with the
 * highest stamp sets it.
 */
export function shownAttributes(
  facts: Facts,
  state: NodeState,
  touched: Touch | undefined,
): Attributes | undefined {
  const { attributes } = facts;
  if (!attributes) return undefined;
  const { kind, mode, uid, gid, atime, target, rdev } = attributes;
  const { content } = state;
  const written: Touch[] = [];
  if (content) written.push({ stamp: content.stamp, time: content.mtime });
  if (touched) written.push(touched);
  const mtime = latest([{ stamp: attributes.stamps.mtime, time: attributes.mtime }, ...written]);
  const edges = state.places.filter(({ alive, edge }) => alive || edge.directory).map(({ edge }) => edge);
  const ctime = latest([{ stamp: attributes.stamp, time: attributes.ctime }, ...written, ...edges]);
  return { kind, mode, uid, gid, atime, mtime, ctime, target, rdev };
}

function latest(touches: readonly { readonly stamp: Stamp; readonly time: Time }[]): Time {
  return touches.reduce((a, b) => compareTouches(a, b) >= 0 ? a : b).time;
}

export function compareTouches(a: Touch, b: Touch): number {
  return compareStamps(a.stamp, b.stamp) || compareTimes(a.time, b.time);
}

/** The row of a place, before the names in its directory are decided. */
export function rowOf(node: NodeId, link: HardLink, displaced = false, alive = link.alive): EdgeRow {
  const { slot, edge, saved } = link;
  return {
    node,
    slot,
    version: undefined,
    parent: edge.parent,
    name: edge.name,
    counter: edge.counter,
    author: edge.stamp.author,
    directory: edge.directory,
    removed: edge.removed !== undefined,
    ...saved ? { saved } : {},
    displaced,
    alive,
    shown: undefined,
    conflict: false,
  };
}
