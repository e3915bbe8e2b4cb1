/** Tells when a home has gone back to a snapshot, so that the vault has records which the replica wrote and lost. */
import { NineError } from "../../../../os/mod.ts";
import { unpackMessage } from "../../../../state/sync/mod.ts";
import type { Head, Memory, Vector } from "../../head/mod.ts";
import { Conversation, type Replica } from "../conversation.ts";

export type Unmerged = NonNullable<Memory["unmerged"]>;

/** The facts about the last exchange, which must outlast remembering the newer `head`. `key` is this node's. */
export function unmergedAt(head: Head, { head: seen, unmerged }: Memory, key: string): Unmerged {
  // One forgotten head is no proof: the node may have crashed just after writing it.
  const hasForgotten = seen !== undefined &&
    head.lineage.some(([writer, serial]) => writer === key && serial > seen.serial + 1);
  return {
    confirmed: unmerged?.confirmed ?? seen?.vector ?? [],
    isRolledBack: hasForgotten || unmerged?.isRolledBack === true,
  };
}

/** The author that the replica writes as, and the number of its last record. */
export async function ownChain(replica: Replica): Promise<{ author: string; number: number }> {
  using talk = await Conversation.begin(replica, { do: "sync", settles: true, isDry: true });
  const hello = unpackMessage(await talk.expect());
  if (hello.kind !== "hello") throw new NineError("EIO", `The volume began an exchange with ${hello.kind}`);
  return { author: hello.author, number: hello.vector.get(hello.author)?.number ?? 0 };
}

/** Whether a rolled-back replica may have written again under the numbers of lost records. The log cannot always tell. */
export async function mayHaveForked(replica: Replica, head: Head, unmerged: Unmerged): Promise<boolean> {
  const { author, number: own } = await ownChain(replica);
  const numberIn = (vector: Vector) => new Map(vector).get(author)?.number ?? 0;
  const stored = numberIn(head.vector);
  return Math.min(own, stored) > numberIn(unmerged.confirmed) && (own < stored || unmerged.isRolledBack);
}
