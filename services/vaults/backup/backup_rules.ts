/**
 * The decisions of a `Backup` before and after an update. They are pure. A fact that costs time or has an effect is a
 * function, which is called only if its answer matters.
 */
import { LACKING_MAX } from "../head/mod.ts";
import type { LockMode } from "../store/mod.ts";

const AUDIT_MS = 86_400_000;
/** How often a bounded volume looks again for contents that the vault lacks. */
const LACKING_AUDIT_MS = 5 * 60_000;

export interface AuditFacts {
  readonly sinceAuditMs: number;
  readonly isBounded: boolean;
  /** The last update could give the vault the contents of all current files. */
  readonly hasOfferedAll: boolean;
  /** The head lists damaged objects. */
  readonly hasDamage: boolean;
}

/** Whether the next update lists all objects. */
export function isAuditDue({ sinceAuditMs, isBounded, hasOfferedAll, hasDamage }: AuditFacts): boolean {
  const mayFindContents = isBounded && !hasOfferedAll && !hasDamage;
  return sinceAuditMs > (mayFindContents ? LACKING_AUDIT_MS : AUDIT_MS);
}

export interface WriteFacts {
  readonly mayWrite: boolean;
  /** A folder's rights or gaps have changed since the last update began. */
  readonly isFolderChanged: boolean;
  /** This node is a guest in somebody else's vault. */
  readonly isGuest: boolean;
  /** The last update could give the vault the contents of all current files. */
  readonly hasOfferedAll: boolean;
  hasUnstoredChanges(): boolean;
  mayEndClaim(): boolean;
  /** Whether the volume has become a backup folder's, or has stopped being one, and the head does not say so yet. */
  hasSourceChanged(): Promise<boolean>;
  /** Whether the replica keeps its history longer than the vault does. */
  hasLongerRetention(): boolean;
  /** Whether the replica's index has had a transaction since the last update began. */
  hasIndexChanged(): boolean;
}

/** Why this node has something to write to the vault, or undefined if it has nothing. */
export async function reasonToWrite(
  facts: WriteFacts,
): Promise<"changes" | "folder" | "claim" | "source" | "retention" | "contents" | undefined> {
  if (!facts.mayWrite) return undefined;
  if (facts.hasUnstoredChanges()) return "changes";
  if (facts.isFolderChanged) return "folder";
  if (facts.mayEndClaim()) return "claim";
  if (await facts.hasSourceChanged()) return "source";
  if (!facts.isGuest && facts.hasLongerRetention()) return "retention";
  // The contents that the vault lacks may have arrived, which changes no file.
  if (!facts.hasOfferedAll && facts.hasIndexChanged()) return "contents";
  return undefined;
}

export function lockModeFor({ mayWrite, creates }: { mayWrite: boolean; creates: boolean }): LockMode {
  if (!mayWrite) return "read";
  return creates ? "create" : "write";
}

export interface ClaimFacts {
  /** The volume's cache evicts contents to this vault. */
  readonly takesEvicted: boolean;
  /** The vault has this replica's claim. */
  readonly isClaimed: boolean;
  /** A command is about to make the volume rely on this vault. */
  readonly isClaiming: boolean;
  /** Whether the replica has all contents, history included. */
  hasAllContents(): boolean;
}

/** How an update treats the replica's claim. Without the claim, other nodes may delete the contents that it has evicted. */
export function claimAction(facts: ClaimFacts): "hold" | "end" | "leave as it is" {
  if (facts.takesEvicted) return "hold";
  return facts.isClaimed && !facts.isClaiming && facts.hasAllContents() ? "end" : "leave as it is";
}

export interface HeadListings {
  /** The names of the vault's heads before and after an update. */
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** The head that the update has last read or written. The names of its files begin with this. */
  readonly lastRead: string | undefined;
}

/**
 * The heads that an update has dealt with. A node that only reads a bucket holds no lock, so another one may write a head
 * meanwhile. The next update must find that head new.
 */
export function headsSeen({ before, after, lastRead }: HeadListings): readonly string[] {
  const newest = after.toSorted().at(-1);
  return lastRead !== undefined && newest?.startsWith(lastRead) ? after : before;
}

/** The outcome of an update that has ended well. */
export interface OfferFacts {
  /** The length of the head's list of contents that the vault lacks. */
  readonly lackingCount: number;
  readonly wasReadOnly: boolean;
  readonly wasAudit: boolean;
  /** The result of `hasOfferedAllFiles` for the update before this one. */
  readonly hadOfferedAll: boolean;
  /** The replica does not fetch contents on demand. */
  readonly isWhole: boolean;
  readonly isThin: boolean;
  /** The last checkpoint could not read some chunks of the replica. */
  readonly hasUnreadable: boolean;
  /** Whether no current file needs the contents that the vault lacks. This may visit every file. */
  lacksOnlyHistory(): Promise<boolean>;
}

/** Whether the update could give the vault the contents of all current files. */
export async function hasOfferedAllFiles(facts: OfferFacts): Promise<boolean> {
  if (facts.lackingCount === 0) return true;
  // A full list stands for more contents, which only a checkpoint finds.
  if (facts.lackingCount >= LACKING_MAX) {
    if (facts.wasReadOnly || !facts.isWhole) return false;
    // An audit of a vault with a full list writes a checkpoint.
    if (!facts.wasAudit && !facts.hadOfferedAll) return false;
    // The unread file of a thin folder may be one that the list has no room for.
    if (facts.isThin && facts.hasUnreadable) return false;
  }
  return await facts.lacksOnlyHistory();
}
