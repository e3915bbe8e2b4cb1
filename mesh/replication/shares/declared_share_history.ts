import type { Operation, OperationId } from "../../membership/mod.ts";
import type { StoredMembership } from "../../runtime/mod.ts";

/** The operations that have set the terms of a share or ended it, in causal order. */
export function changesOf(kept: StoredMembership, share: OperationId): Operation[] {
  return [...kept.operations].filter(({ id, body }) => {
    if (body.kind === "unshare" || body.kind === "owner-unshare") return body.share === share;
    return (body.kind === "share" || body.kind === "owner-share") && (body.changes ?? id) === share;
  });
}

/** The ids of all operations that the authors of these had seen. */
export function pastOf(kept: StoredMembership, operations: readonly Operation[]): Set<OperationId> {
  const past = new Set(operations.flatMap(({ seen }) => seen));
  for (const { id, seen } of [...kept.operations].reverse()) {
    if (!past.has(id)) continue;
    for (const parent of seen) past.add(parent);
  }
  return past;
}

/** The admins' changes of a share that are concurrent with this node's change `own`, unless a later change has followed either. */
export function concurrentChanges(kept: StoredMembership, share: OperationId, own: string): Operation[] {
  const admins = new Set(kept.members.filter(({ role }) => role === "admin").map(({ key }) => key));
  const changes = changesOf(kept, share).filter(({ author }) => author === kept.key || admins.has(author));
  const past = pastOf(kept, changes);
  const latest = changes.filter(({ id }) => !past.has(id));
  return latest.some(({ id }) => id === own) ? latest.filter(({ id }) => id !== own) : [];
}
