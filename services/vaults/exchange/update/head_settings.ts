import { NineError } from "../../../../os/mod.ts";
import { type Head, longestRetention } from "../../head/mod.ts";
import { unitedCatalog, withClaim, without } from "../claims.ts";
import { mayGetFormat4 } from "./update_rules.ts";
import type { UpdateState } from "./update_state.ts";

/** The head with this node's mark as the source of a backup folder, or without a mark. */
export function withSource(state: UpdateState, head: Head, overrules: boolean): Head {
  const { isSource, takesOver, node, volume: { incarnation } } = state.job;
  const exclusions = state.job.exclusions ?? head.source?.exclusions;
  const source = isSource
    ? { key: state.keys[0], incarnation, node, ...exclusions && { exclusions } }
    : undefined;
  state.isHeadDue ||= source?.incarnation !== head.source?.incarnation ||
    JSON.stringify(source?.exclusions) !== JSON.stringify(head.source?.exclusions);
  if (!overrules) return { ...head, source };
  // A writer that does not know the mark would store its changes again while it is a reader. A claimant needs its contents.
  // And a machine that is taken over learns that from the head.
  const keepsReaders = takesOver || head.claims?.some(({ by }) => by !== incarnation);
  return { ...head, source, writers: [], readers: keepsReaders ? head.readers : [] };
}

/** The head with this node's retention, and with the news that this node reads format 4. */
export function withOwnFacts(state: UpdateState, head: Head): Head {
  const { volume, prunes, upgrades, readiness } = state.job;
  if (prunes && prunes.paper !== head.paper) {
    throw new NineError("EACCES", "This paper key does not open the vault");
  }
  if ((prunes || upgrades) && !state.mayCheckpoint(head)) {
    throw new NineError(
      "EACCES",
      "Run this on a node that may change the volume, and has all its contents or a cache limit",
    );
  }
  if (!state.mayWrite) return head;
  const retention = state.isGuest
    ? head.retention
    : longestRetention(volume.retention, prunes?.shortens ? undefined : head.retention);
  const own = readiness.isOnTrial ? [] : [...state.keys, volume.key];
  const readyFor4 = head.format >= 4 ? undefined : [...new Set([...head.readyFor4 ?? [], ...own])];
  state.isHeadDue ||= JSON.stringify([retention, readyFor4 ?? []]) !==
    JSON.stringify([head.retention, head.readyFor4 ?? []]);
  return { ...head, retention, readyFor4 };
}

/** The head with format 4 if every node that is concerned would read that, and with the choice of compression. */
export function withFormat(state: UpdateState, head: Head, isNewVault = false): Head {
  if (!state.mayWrite || state.isGuest || head.format < 4 && !mayGetFormat4(state.job, head)) return head;
  const compresses = (state.job.compresses ?? head.compresses ?? isNewVault) || undefined;
  state.isHeadDue ||= head.format < 4 || compresses !== head.compresses;
  return { ...head, format: 4, readyFor4: undefined, compresses };
}

/** The head with the claims that the job asks for. */
export async function withClaims(state: UpdateState, found: Head, seen: Head | undefined): Promise<Head> {
  if (!state.mayWrite) return found;
  const { claim, forgets, volume: { incarnation } } = state.job;
  let head = found;
  if (forgets !== undefined) head = without(head, forgets, incarnation);
  if (claim !== "none" && state.hasLostClaim(head)) {
    if (!state.claim(head)) {
      await state.host.notice("Another node had removed this node's claim, so evicted history may be gone");
    }
    state.hasMergedCatalog = true;
    head = withClaim({ ...head, catalog: unitedCatalog(head, seen!) }, incarnation, {
      ...state.claim(seen)!,
      released: [],
      isStale: undefined,
    });
  } else if (typeof claim === "object" && (state.claim(head)?.isStale ?? !state.claim(head))) {
    head = withClaim(head, incarnation, {
      name: claim.name,
      time: Math.floor(Date.now() / 1000),
      released: [],
    });
  } else if (claim === "none" && state.claim(head)) head = withClaim(head, incarnation, undefined);
  state.isHeadDue ||= forgets !== undefined || head.claims !== found.claims;
  return head;
}

/** Outside a mesh, a change of the paper key leaves only this node. Any other reader could put the old key back. */
export function readersFor(state: UpdateState, head: Head): string[] {
  const { members, replacesPaper, paper } = state.job;
  const dropsReaders = replacesPaper && paper !== head.paper;
  // A guest's own policies must not shut the owner out.
  const kept = state.isGuest ? head.readers.filter((key) => members!.writers.includes(key)) : [];
  return [...new Set([...members?.readers ?? (dropsReaders ? [] : head.readers), ...kept, ...state.keys])]
    .sort();
}
