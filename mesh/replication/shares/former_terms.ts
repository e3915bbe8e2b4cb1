import { lineOf, type SharedVolume } from "../../membership/mod.ts";
import type { StoredMembership } from "../../runtime/mod.ts";
import { changesOf } from "./declared_share_history.ts";

export type Terms = Pick<SharedVolume, "with" | "isReadOnly" | "require">;

/** The last terms on which this node shared the volume with that id, so that a new share is no wider by accident. */
export function formerTerms(kept: StoredMembership, volume: string): Terms | undefined {
  const { members, successors, handedOwners } = kept.membership;
  const latest = (key: string) => lineOf(successors, key).at(-1)!;
  // Anybody can share a volume of any id, so only this node's shares count.
  const first = [...kept.operations].findLast(({ id, author, body }) =>
    body.kind === "share" && body.changes === undefined && body.volume === volume &&
    (latest(author) === kept.key || handedOwners.get(id) === kept.key)
  );
  if (first === undefined) return undefined;
  for (const { author, body } of changesOf(kept, first.id).reverse()) {
    if (body.kind !== "share" && body.kind !== "owner-share" || body.isEnded) continue;
    if (body.kind === "owner-share" && latest(author) !== handedOwners.get(first.id)) continue;
    // Guests end with their share.
    const nodes = body.with?.map(latest).filter((key) => !members.get(key)?.only);
    return { with: nodes && new Set(nodes), isReadOnly: body.isReadOnly, require: body.require };
  }
}
