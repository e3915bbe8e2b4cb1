/** Reads the operations of changes. */
import type { Backend, Change, Heads, Library } from "../engine.ts";
import { infoOf } from "../values.ts";
import { decodeChange, type DecodedChange, type DecodedOperation } from "./decode_change.ts";

/** An operation that sets, deletes or increments a key or list item. */
export interface Operation extends DecodedOperation {
  readonly id: string;
  readonly hash: string;
  readonly deps: Heads;
}

const DECODED_AT_ONCE = 2000;
const BUNDLED_MIN = 8;
/** Automerge makes an object for each character of a bundle, so a change with more operations is quicker to read alone. */
const BUNDLED_OPERATIONS_MAX = 1000;

/** Leaves out the operations inside texts. `known` has results by the hash of their change, and gets the new ones. The caller may pause at each yield. */
export function* operationsOf(
  doc: Backend,
  library: Library,
  changes: readonly Change[],
  known: Map<string, Operation[]> = new Map(),
): Generator<void, Operation[]> {
  const types = new Map<string, string | undefined>();
  const { large = [], small = [] } = Object.groupBy(
    changes.filter(({ hash }) => !known.has(hash)),
    ({ startOp, maxOp }) => maxOp - startOp > BUNDLED_OPERATIONS_MAX ? "large" : "small",
  );
  const batches = large.map((change) => [change]);
  for (let at = 0; at < small.length; at += DECODED_AT_ONCE) {
    batches.push(small.slice(at, at + DECODED_AT_ONCE));
  }
  for (const batch of batches) {
    for (const { ops, startOp, actor, hash, deps } of decode(doc, library, batch.map(({ hash }) => hash))) {
      const operations: Operation[] = [];
      for (const [i, op] of ops.entries()) {
        if (types.getOrInsertComputed(op.obj, (id) => infoOf(doc, id)?.type) === "text") continue;
        operations.push({ ...op, id: `${startOp + i}@${actor}`, hash, deps });
      }
      known.set(hash, operations);
    }
    yield;
  }
  return changes.flatMap(({ hash }) => known.get(hash) ?? []);
}

/** The hashes of the changes that a version lacks. */
export function unseenBy(doc: Backend, heads: Heads): Set<string> {
  return new Set(doc.getChangesMeta(heads).map(({ hash }) => hash));
}

/** One by one, each change costs a pass over the document. But bundles cannot hold or show every change that Automerge accepts. */
function decode(doc: Backend, library: Library, hashes: string[]): DecodedChange[] {
  if (hashes.length < BUNDLED_MIN) return hashes.map((hash) => decodeChange(doc.getChangeByHash(hash)!));
  try {
    return library.readBundle(doc.saveBundle(hashes)).changes;
  } catch {
    const half = hashes.length >> 1;
    return [hashes.slice(0, half), hashes.slice(half)].flatMap((part) => decode(doc, library, part));
  }
}
