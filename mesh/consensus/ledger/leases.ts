import { toleranceOf } from "../finality/mod.ts";
import type { Of } from "./change.ts";
import type { Lease, Ledger } from "./ledger.ts";
import { type Outcome, refuse } from "./outcome.ts";
import { ruleSetInForce } from "./rule_sets.ts";
import type { Context } from "./rules.ts";

/** A job that runs every minute has 43,200 claims in 30 days. */
export const CLAIMS_MAX = 50_000;
/** From rule set 2 on, locks have this much room that claims cannot fill. */
const LOCKS_ROOM = 10_000;

export function take(ledger: Ledger, change: Of<"take">, by: string, context: Context): Outcome {
  const { id, name, ttlMs, keepMs, isRetry } = change;
  const old = ledger.get("leases", name);
  if (old && !(isRetry && old.state === "lost")) {
    return refuse(ledger, "EBUSY", `${ledger.nameOf(old.by)} has ${name.replace("/", " ")}`);
  }
  const max = CLAIMS_MAX + (!isClaim(name) && ruleSetInForce(ledger, context) >= 2 ? LOCKS_ROOM : 0);
  if (!old && ledger.size("leases") >= max) {
    // The text of a refusal is a part of the state, so it is as fixed as the rule.
    return refuse(ledger, "ENOSPC", `There are ${max} locks and claims: use a shorter --keep`);
  }
  const next = ledger.plus("counters", "fence", 1);
  const fence = next.count("counters", "fence");
  const lease: Lease = { holder: id, by, fence, state: "held", renewal: 0, ttlMs, keepMs, expiredBy: [] };
  return { ledger: next.with("leases", name, lease) };
}

/** A job that was taken for lost can still report, as long as nobody has retried it. */
export function renewOrRelease(ledger: Ledger, change: Of<"renew" | "release">, by: string): Outcome {
  const { name } = change;
  const old = ledger.get("leases", name);
  if (old?.holder !== change.holder || old.by !== by || old.state === "ended") {
    return refuse(ledger, "ESTALE", `The lease of ${name.replace("/", " ")} has run out`);
  }
  if (change.kind === "renew") return { ledger: ledger.with("leases", name, moved(old, "held")) };
  const { code } = change;
  const ended = isClaim(name) && code !== undefined ? { ...moved(old, "ended"), code } : undefined;
  return { ledger: ledger.with("leases", name, ended) };
}

/** A lease ends when more voters say so than may lie. */
export function expire(ledger: Ledger, change: Of<"expire">, by: string, { last }: Context): Outcome {
  const { name, fence, renewal } = change;
  const old = ledger.get("leases", name);
  if (old?.fence !== fence || old.renewal !== renewal) return { ledger };
  const expiredBy = last.voters.map(({ member }) => member)
    .filter((member) => member === by || old.expiredBy.includes(member));
  if (expiredBy.length <= toleranceOf(last.voters.length).lying) {
    return { ledger: ledger.with("leases", name, { ...old, expiredBy }) };
  }
  const lost = isClaim(name) && old.state === "held" ? moved(old, "lost") : undefined;
  return { ledger: ledger.with("leases", name, lost) };
}

/** Frees a lock or forgets a claim without its holder. */
export function drop(ledger: Ledger, { name, fence, renewal }: NonNullable<Of<"mark">["drop"]>): Ledger {
  const old = ledger.get("leases", name);
  const isMeant = old?.fence === fence && old.renewal === (renewal ?? old.renewal);
  return isMeant ? ledger.with("leases", name, undefined) : ledger;
}

function moved(lease: Lease, state: Lease["state"]): Lease {
  return { ...lease, state, renewal: lease.renewal + 1, expiredBy: [] };
}

export function isClaim(name: string): boolean {
  return name.startsWith("once/");
}
