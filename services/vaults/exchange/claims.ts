/** The rules for the claims of bounded replicas (docs/design/vaults.md#replicas-with-a-cache-limit). They are pure. */
import { NineError } from "../../../os/mod.ts";
import { type Claim, claimOf, type Head, RELEASED_MAX } from "../head/mod.ts";

/** Users name a claim or a key by this many digits. */
const SHORT = 8;

/**
 * A head that goes on from `one` after the vault has lost or replaced a state. It keeps the packs and claims of both.
 * Each other claimant may know of further packs, so nothing is swept until it has been back.
 */
export function withClaimsOf(one: Head, other: Head, self: string): Head {
  const claims = new Map([...other.claims ?? [], ...one.claims ?? []].map((claim) => [claim.by, claim]));
  if (claims.size === 0) return one;
  return {
    ...one,
    claims: Array.from(
      claims.values(),
      (claim) => ({ ...claim, released: [], isStale: claim.by !== self || undefined }),
    ),
    catalog: unitedCatalog(one, other),
  };
}

export function unitedCatalog(one: Head, other: Head): Head["catalog"] {
  return [...new Map([...one.catalog, ...other.catalog].map((ref) => [ref.name, ref])).values()];
}

/** The keys of the nodes that have written to the vault, can still open it, and may not read format 2. */
export function olderWriters({ format, lineage, readers, upgraded = [] }: Head): string[] {
  return format > 1
    ? []
    : lineage.map(([key]) => key).filter((key) => readers.includes(key) && !upgraded.includes(key));
}

export function checkNoOlderWriter(head: Head): void {
  const [key] = olderWriters(head).map((key) => key.slice(0, SHORT));
  if (key === undefined) return;
  throw new NineError(
    "EPROTO",
    `The node with the key ${key} may use this vault with an older lux9, which cannot open a vault that has a claim. ` +
      `Upgrade it, and run lux9 vault sync there. If it is gone for good: lux9 vault rm VOLUME VAULT --forget ${key}`,
  );
}

/** Sets or removes a replica's claim. */
export function withClaim(head: Head, by: string, claim: Omit<Claim, "by"> | undefined): Head {
  return {
    ...head,
    claims: [...head.claims?.filter((one) => one.by !== by) ?? [], ...claim ? [{ ...claim, by }] : []],
  };
}

/** Forgets the claim, or the older writer, that begins with these digits. */
export function without(head: Head, short: string, self: string): Head {
  const isIt = (id: string) => id.slice(0, SHORT) === short;
  if (isIt(self)) {
    throw new NineError("EINVAL", `${short} is this node's claim: lux9 volume cache VOLUME none ends it`);
  }
  const claim = head.claims?.find(({ by }) => isIt(by));
  const key = olderWriters(head).find(isIt);
  if (claim) return withClaim(head, claim.by, undefined);
  if (key) return { ...head, upgraded: [...head.upgraded ?? [], key] };
  throw new NineError(
    "ENOENT",
    `The vault has no claim and no older node ${JSON.stringify(short)}: see lux9 vault ls`,
  );
}

/**
 * The claims after a checkpoint by `self`. `waiting` are the packs that it does not need and others claim.
 * A pack that the checkpoint uses is released by nobody, since the others may get its records.
 */
export function claimsAfterCheckpoint(
  head: Head,
  self: string,
  time: number,
  waiting: readonly string[],
  isUnused: (name: string) => boolean,
): Claim[] | undefined {
  const byOthers = new Set(head.claims?.flatMap(({ by, released }) => by === self ? [] : released));
  // The start moves, so that packs which another replica needs for good do not fill the list each time.
  const start = time % (waiting.length || 1);
  const released = [...waiting.slice(start), ...waiting.slice(0, start)].sort((a, b) =>
    Number(byOthers.has(b)) - Number(byOthers.has(a))
  ).slice(0, RELEASED_MAX);
  return head.claims?.map((claim) =>
    claim === claimOf(head, self)
      ? { ...claim, time, released }
      : { ...claim, released: claim.released.filter(isUnused) }
  );
}
