/**
 * Finds the choices that another replica's resolution of the same conflict has overwritten. Each resolution confirms the name of the
 * file that stays (`NameWriter.confirm`), so two concurrent ones leave two edges that differ only in their stamps.
 *
 *     A: rm f.conflict-…, to keep f = "a"
 *     B: writes "b" to f, rm f.conflict-…
 *     Both show: f = "b", f.conflict-… = "a"
 *
 * No rule of the tree shows this, since a new rule needs a new format. A replica that had A's choice writes it back as a losing version.
 */
import {
  compareTimes,
  type Dot,
  type Edge,
  isSameContent,
  keyOf,
  Malformed,
  type NodeId,
  payloadOf,
  unpackEdge,
  unpackValue,
  unpackVersion,
  type Version,
  versionId,
} from "../../entries/mod.ts";
import type { KeyWriter } from "./key_writer.ts";
import type { Incoming } from "./writer.ts";

/** An incoming edge, and the values of its key that its author had not seen. */
export interface ConcurrentEdge {
  readonly node: NodeId;
  readonly record: Incoming;
  readonly payload: Uint8Array;
  readonly unseen: readonly Uint8Array[];
}

/** The contents that a file had here when a conflict was resolved in its favour. */
export interface Choice {
  readonly node: NodeId;
  readonly content: Version;
  readonly isMerged: boolean;
}

/** The choice here, if the other replica wrote the file before it resolved the conflict. Call it before the index has the records. */
export function opposedChoice(
  keys: KeyWriter,
  edge: ConcurrentEdge,
  incoming: readonly Incoming[],
): Choice | undefined {
  try {
    const row = isOpposed(edge, incoming) ? keys.index.node(edge.node) : undefined;
    return row?.content && { node: edge.node, content: row.content, isMerged: row.isMerged };
  } catch (thrown) {
    // The view reports malformed values.
    if (!(thrown instanceof Malformed)) throw thrown;
  }
}

/** Whether the records have left a choice without a file. If its text was merged with an older one, the other replica keeps that. */
export function isOverruled({ index }: KeyWriter, { node, content }: Choice): boolean {
  const { content: shown, nlink = 0 } = index.node(node) ?? {};
  if (!shown || nlink === 0 || versionId(shown.stamp) === versionId(content.stamp)) return false;
  const losers = index.edges(node).flatMap(({ version }) => version ?? []);
  return ![shown, ...losers].some((version) => isSameContent(version, content));
}

/** Makes a choice a conflict file. It keeps its stamp if it has its own, so replicas that do this concurrently agree. */
export function keepChoice(keys: KeyWriter, { node, content, isMerged }: Choice): void {
  const home = keys.lookUp(node)?.home;
  if (home) keys.putLost(home, node, isMerged ? { ...content, stamp: keys.stamp() } : content);
}

function isOpposed(
  { node, record, payload, unseen }: ConcurrentEdge,
  incoming: readonly Incoming[],
): boolean {
  const theirs = unpackEdge(payload, node);
  const isIncoming = (dot: Dot): boolean =>
    incoming.some(({ author, number }) => author === dot.author && number === dot.number);
  const isResolvedHere = unseen.some((value) =>
    isSameName(theirs, unpackEdge(payloadOf(value, node), node)) && !isIncoming(unpackValue(value, node).dot)
  );
  if (!isResolvedHere) return false;
  const key = keyOf(node, "c");
  return incoming.filter((one) => one.author === record.author || record.hasSeen(one)).some(({ changes }) =>
    changes.values().some((puts) =>
      puts.some((put) =>
        put.key === key && put.payload && unpackVersion(put.payload, node).stamp.at < theirs.stamp.at
      )
    )
  );
}

/** Two moves to one name have different times. */
function isSameName(a: Edge, b: Edge): boolean {
  return !a.removed && !b.removed && a.name === b.name && compareTimes(a.time, b.time) === 0;
}
