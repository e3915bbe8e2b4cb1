/**
 * Restores the version that one replica chose in a conflict, if another replica removed or replaced it before it knew of that choice.
 * The choice is a mark on the node, so the file's names and later moves play no part.
 *
 * 1. If the other replica removes the file, it gets its name back.
 *
 *        A: rm f.conflict-…, to keep f = "a"
 *        B: mv f g, mv g.conflict-… g, to keep "b"
 *        Both show: g and g.conflict-…, with "a" and "b"
 *
 * 2. If the other replica has chosen other contents and has written them into the file, ours become a conflict file.
 *
 *        A: rm f.conflict-…, to keep f = "a", mv f g
 *        B: writes "b" to f, rm f.conflict-…
 *        Both show: g = "b", g.conflict-… = "a"
 *
 * No rule of the tree shows this, since a new rule needs a new format. A replica that had A's choice writes it back.
 */
import { createHash } from "node:crypto";
import {
  AUTHOR_BYTES,
  authorOf,
  CHOICE_PART,
  compareBytes,
  type Dot,
  isSameContent,
  keyOf,
  Malformed,
  type NodeId,
  packStamp,
  parseKey,
  payloadOf,
  type Put,
  type Stored,
  unpackEdge,
  unpackValue,
  type Version,
  versionId,
} from "../../entries/mod.ts";
import type { KeyWriter } from "./key_writer.ts";
import type { Incoming } from "./writer.ts";

/** A file that was chosen here. */
export interface Choice {
  readonly node: NodeId;
  /** The file's contents here, if another replica has chosen others. */
  readonly opposed?: { readonly content: Version; readonly isMerged: boolean };
}

interface Mark {
  readonly dot: Dot;
  readonly payload: Uint8Array;
}

/** Marks a file as chosen, with its present contents. The index must be up to date. */
export function markChosen(keys: KeyWriter, node: NodeId): void {
  const { home, content } = keys.index.node(node) ?? {};
  if (home) keys.put(home, node, CHOICE_PART, digestOf(content, node));
}

/** Marks a file that leaves its conflict files behind. Nothing will tell which contents are chosen later, so the mark equals no other. */
export function markMovedAway(keys: KeyWriter, node: NodeId): void {
  const home = keys.lookUp(node)?.home;
  if (home) keys.put(home, node, CHOICE_PART, packStamp(keys.stamp(), node));
}

export function isMarked(keys: KeyWriter, node: NodeId): boolean {
  return marksOf(keys, node).length > 0;
}

export function unmark(keys: KeyWriter, node: NodeId): void {
  const home = keys.lookUp(node)?.home;
  if (home && isMarked(keys, node)) keys.set(home, keyOf(node, CHOICE_PART), undefined, node);
}

/** The choices here that the records may overrule. Call it before they are applied. */
export function threatenedChoices(keys: KeyWriter, incoming: readonly Incoming[]): Choice[] {
  const choices = new Map<NodeId, Choice>();
  for (const [record, put] of putsOf(incoming)) {
    try {
      const choice = threatenedBy(keys, record, put, incoming);
      if (choice && !choices.get(choice.node)?.opposed) choices.set(choice.node, choice);
    } catch (thrown) {
      // The view reports malformed values.
      if (!(thrown instanceof Malformed)) throw thrown;
    }
  }
  return [...choices.values()];
}

export function isOverruled(keys: KeyWriter, choice: Choice): boolean {
  return isRemoved(keys, choice.node) || isOverwritten(keys, choice);
}

export function isRemoved({ index }: KeyWriter, node: NodeId): boolean {
  return !index.edges(node).some(({ alive, version }) => alive && !version);
}

/** Makes overwritten contents a conflict file. They keep their stamp if they have their own, so replicas that do this concurrently agree. */
export function keepContents(keys: KeyWriter, choice: Choice): void {
  keys.updateIndex();
  const { node, opposed } = choice;
  const home = keys.lookUp(node)?.home;
  if (!home || !opposed || !isOverwritten(keys, choice)) return;
  const { content, isMerged } = opposed;
  keys.putLost(home, node, isMerged ? { ...content, stamp: keys.stamp() } : content);
}

/** Two choices must not merge as texts, so the older one counts as overwritten. If that is the other replica's, it keeps that. */
function isOverwritten(keys: KeyWriter, { node, opposed }: Choice): boolean {
  if (!opposed) return false;
  const { versions: [newest], lost } = keys.factsOf(node);
  if (!newest || versionId(newest.stamp) === versionId(opposed.content.stamp)) return false;
  return ![newest, ...lost].some((version) => isSameContent(version, opposed.content));
}

function threatenedBy(
  keys: KeyWriter,
  record: Incoming,
  { key, payload }: Put,
  incoming: readonly Incoming[],
): Choice | undefined {
  const parts = parseKey(key);
  if (!parts || !payload) return undefined;
  const { node } = parts;
  const removed = parts.kind === "edge" ? unpackEdge(payload, node).removed : undefined;
  // A file that was saved over another has only moved.
  const isRemoval = removed !== undefined && !removed.saved;
  if (!isRemoval && parts.part !== CHOICE_PART) return undefined;
  const unseen = marksOf(keys, node).filter(({ dot }) => !hasSeen(record, dot));
  if (unseen.length === 0 || isRemoved(keys, node)) return undefined;
  if (isRemoval) return { node };

  const { content, isMerged } = keys.index.node(node)!;
  const ours = [digestOf(content, node), ...unseen.map((mark) => mark.payload)];
  if (!content || ours.some((digest) => compareBytes(digest, payload) === 0)) return undefined;
  const isReplaced = putsOf(incoming).some(([later, put]) =>
    put.key === key && later !== record && hasSeen(later, record)
  );
  if (isReplaced) return undefined;
  // A write that follows our choice is an ordinary edit.
  const contentKey = keyOf(node, "c");
  const isWritten = putsOf(incoming).some(([writer, put]) =>
    put.key === contentKey && unseen.some(({ dot }) => !hasSeen(writer, dot))
  );
  return isWritten ? { node, opposed: { content, isMerged } } : undefined;
}

function marksOf({ index, documents }: KeyWriter, node: NodeId): Mark[] {
  const row = index.node(node);
  if (!row?.home || !row.records.includes(CHOICE_PART)) return [];
  const values = documents.get(row.home)?.get(keyOf(node, CHOICE_PART)) ?? [];
  return values.map((value) => ({ dot: unpackValue(value, node).dot, payload: payloadOf(value, node) }));
}

/** The key must hold a stamp. A real author's would be taken for the time of the record when a fork is renamed. */
function digestOf(content: Stored | undefined, node: NodeId): Uint8Array {
  const hash = createHash("sha256").update(content?.size ? content.descriptor : "").digest();
  return packStamp({ at: 1, author: authorOf(hash.subarray(0, AUTHOR_BYTES)) }, node);
}

function hasSeen(record: Incoming, dot: Dot): boolean {
  return dot.author === record.author ? dot.number <= record.number : record.hasSeen(dot);
}

function* putsOf(incoming: readonly Incoming[]): Generator<readonly [Incoming, Put]> {
  for (const record of incoming) {
    for (const puts of record.changes.values()) for (const put of puts) yield [record, put];
  }
}
