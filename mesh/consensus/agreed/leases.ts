/** The requests about locks and claims that take more than one change. */
import { CLAIMS_MAX, DROP_RULE_SET, isClaim, type Lease, type Ledger, type Unnamed } from "../ledger/mod.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { adoptRules } from "./adopt_rules.ts";
import { type Agreement, check } from "./agreement.ts";

/** Under the first rules, locks and claims share one table. A node then leaves this much of it to locks. */
const LOCKS_RESERVE = 1000;

export interface LeaseStatus extends Pick<Lease, "state" | "fence" | "code" | "renewal" | "ttlMs"> {
  readonly node: string;
}

export function leaseStatus(ledger: Ledger, name: string): LeaseStatus | undefined {
  const lease = ledger.get("leases", name);
  return lease && statusOf(lease, ledger);
}

export function leasesNamed(ledger: Ledger, prefix: string): (LeaseStatus & { name: string })[] {
  return ledger.all("leases").filter(([name]) => name.startsWith(prefix))
    .map(([name, lease]) => ({ name, ...statusOf(lease, ledger) }));
}

/** `holder` is set if the request got the lease. */
export async function takeLease(
  agreement: Agreement,
  take: Extract<Unnamed, { kind: "take" }>,
  signal: AbortSignal,
): Promise<{ holder?: string; lease: LeaseStatus | undefined }> {
  const { provisional } = agreement.replica;
  const count = provisional.size("leases");
  if (count >= CLAIMS_MAX - LOCKS_RESERVE && !provisional.get("leases", take.name)) {
    const obstacle = await adoptRules(agreement, DROP_RULE_SET, signal);
    if (obstacle && (isClaim(take.name) || count >= CLAIMS_MAX)) {
      throw new NineError("ENOSPC", `There are ${count} locks and claims, and room for more ${obstacle}`);
    }
  }
  await agreement.room(signal);
  const pending = agreement.submit(take);
  const { ledger, refusal } = await agreement.outcomeOf(pending, signal);
  if (refusal?.code === "ENOSPC" && isClaim(take.name)) {
    throw new NineError("ENOSPC", `${refusal.reason}, and make room with lux9 once --forget`);
  }
  if (refusal?.code !== "EBUSY") check(refusal);
  const holder = pending.change.id;
  const lease = leaseStatus(ledger, take.name);
  return ledger.get("leases", take.name)?.holder === holder ? { holder, lease } : { lease };
}

/** Removes the lease with this fence, unless it has moved on from `renewal`. Returns whether that lease is gone. */
export async function dropLease(
  agreement: Agreement,
  drop: { name: string; fence: number; renewal?: number | undefined },
  signal: AbortSignal,
): Promise<boolean> {
  const { name, fence, renewal } = drop;
  const lease = (await agreement.decide({ kind: "mark" }, signal)).ledger.get("leases", name);
  if (lease?.fence !== fence) return true;
  const isOwn = lease.by === agreement.host.identity.key;
  let change: Unnamed = { kind: "release", name, holder: lease.holder };
  check(agreement.replica.forbids({ ...change, id: "" }));
  // A node can release its own lease under any rules.
  if (!isOwn || lease.state === "ended" || renewal !== undefined) {
    const obstacle = await adoptRules(agreement, DROP_RULE_SET, signal);
    if (obstacle) throw new NineError("EOPNOTSUPP", `That ${obstacle}`);
    change = { kind: "mark", drop };
  }
  return (await agreement.decide(change, signal)).ledger.get("leases", name)?.fence !== fence;
}

/** Waits up to 10 s until the lease is free or has moved on from `renewal`, and until asking for it makes sense. */
export async function awaitLease(
  agreement: Agreement,
  { name, renewal }: { name: string; renewal?: number | undefined },
  signal: AbortSignal,
): Promise<{ lease: LeaseStatus | undefined; trouble: string | undefined }> {
  const lease = () => leaseStatus(agreement.replica.final.ledger, name);
  const hasMoved = (now = lease()) => !now || now.renewal !== (renewal ?? now.renewal);
  await agreement.until(() => hasMoved() && !agreement.stall, signal, "").catch((thrown) => {
    if (errnoOf(thrown) !== Errno.ETIMEDOUT) throw thrown;
  });
  return { lease: lease(), trouble: agreement.stall };
}

function statusOf({ by, state, fence, code, renewal, ttlMs }: Lease, ledger: Ledger): LeaseStatus {
  return { node: ledger.nameOf(by), state, fence, code, renewal, ttlMs };
}
