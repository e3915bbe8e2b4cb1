import { POLICIES } from "./files.ts";
import { Ledger } from "./ledger.ts";

/** A fence is the era times this, plus a counter. */
const FENCES_PER_ERA = 1e12;

/** The state before the first checkpoint. The first block brings the members. */
export function firstLedger(founder: string): Ledger {
  const policies = { mode: 0o755, time: 0, stamp: POLICIES, version: 0, height: 0, by: founder };
  return beginEra(Ledger.EMPTY.with("files", POLICIES, policies), 0, founder);
}

/** The state with which an era starts. Its only voter signs with its identity until it has enlisted a key. */
export function beginEra(ledger: Ledger, number: number, voter: string): Ledger {
  for (const [member] of ledger.all("nominees")) ledger = ledger.with("nominees", member, undefined);
  return ledger.with("voters", "", [{ member: voter, key: voter }])
    .with("counters", "fence", number * FENCES_PER_ERA);
}
