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

/** Sets or removes a replica's claim. */
export function withClaim(head: Head, by: string, claim: Omit<Claim, "by"> | undefined): Head {
  return {
    ...head,
    claims: [...head.claims?.filter((one) => one.by !== by) ?? [], ...claim ? [{ ...claim, by }] : []],
  };
}

/** Forgets the claim that begins with these digits. */
export function without(head: Head, short: string, self: string): Head {
  const isIt = (id: string) => id.slice(0, SHORT) === short;
  if (isIt(self)) {
    throw new NineError("EINVAL", `${short} is this node's claim: lux9 volume cache VOLUME none ends it`);
  }
  const claim = head.claims?.find(({ by }) => isIt(by));
  if (claim) return withClaim(head, claim.by, undefined);
  throw new NineError(
    "ENOENT",
    `The vault has no claim ${JSON.stringify(short)}: see lux9 vault ls`,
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
