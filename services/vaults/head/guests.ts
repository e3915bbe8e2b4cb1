/** The rules that keep guests from administering a vault (docs/design/vaults.md#guests). They are pure. */
import { NineError } from "../../../os/mod.ts";
import { longestRetention } from "./archive.ts";
import type { Head } from "./head.ts";
import type { Memory } from "./memory.ts";

/**
 * Whether the node with `ownKeys` may replace the paper key, change the retention, or delete anything. A guest may do so only in a
 * vault that it has started, and to which no member has written.
 */
export function mayAdminister(
  { lineage }: Pick<Head, "lineage">,
  ownKeys: readonly string[],
  guests: readonly string[] = [],
): boolean {
  return !guests.includes(ownKeys[0]) ||
    lineage.every(([key], i) => ownKeys.includes(key) || i > 0 && guests.includes(key));
}

export function guestRefusal(): NineError {
  return new NineError(
    "EACCES",
    "This node is a guest, so it can change the volume's files but not their owner's backup. " +
      "Ask the owner to run this, or keep a backup of your own: lux9 vault add VOLUME DIR",
  );
}

/** The head with the paper key and the retention of `seen` put back, if only guests can have replaced or shortened them. */
export function withoutGuestSettings(head: Head, by: string, seen: Head, guests: readonly string[]): Head {
  // A member may have replaced a stolen key, which must never come back.
  if (![by, ...writersSince(seen, head)].every((key) => guests.includes(key))) return head;
  const retention = seen.retention ? longestRetention(seen.retention, head.retention) : head.retention;
  const isSame = head.paper === seen.paper && JSON.stringify(retention) === JSON.stringify(head.retention);
  return isSame ? head : { ...head, paper: seen.paper, retention };
}

/** The paper keys that a home knows, apart from those in its vaults. */
export interface KnownPapers {
  /** The recipient of the key that the user last made or entered here. */
  readonly own?: string;
  /** Whether it has ever seen a vault's key replaced. */
  readonly hasRetired: boolean;
}

/** The guests that may have set the paper key of `head`. `before` is the node's memory from before that head. */
export function paperSuspects(
  head: Head,
  before: Pick<Memory, "head" | "paperSuspects">,
  guests: readonly string[],
  papers: KnownPapers,
): string[] {
  const isGuest = (key: string) => guests.includes(key);
  if (head.paper === papers.own) return [];
  if (before.head && before.head.paper !== head.paper) return writersSince(before.head, head).filter(isGuest);
  if (before.paperSuspects) return before.paperSuspects;
  // Heads do not record who set the key. Without any sign of a replacement, it is that of the first writer.
  return head.lineage.slice(0, papers.hasRetired ? undefined : 1).map(([key]) => key).filter(isGuest);
}

function writersSince(seen: Head, head: Head): string[] {
  const serials = new Map(seen.lineage);
  return head.lineage.filter(([key, serial]) => serial > (serials.get(key) ?? 0)).map(([key]) => key);
}
