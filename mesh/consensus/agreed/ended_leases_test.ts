import assert from "node:assert/strict";
import { type Lease, Ledger } from "../ledger/mod.ts";
import { EndedLeases } from "./ended_leases.ts";

function taken(ledger: Ledger, name: string): Ledger {
  const next = ledger.plus("counters", "fence", 1);
  return next.with("leases", name, { fence: next.count("counters", "fence") } as Lease);
}

const released = (ledger: Ledger, name: string) => ledger.with("leases", name, undefined);

Deno.test("EndedLeases tells locks apart, and counts a lease that it has missed for every lock", () => {
  const ended = new EndedLeases();
  let ledger = Ledger.EMPTY;
  const fences = () => ["a", "b", "c"].map((name) => ended.fenceMax(name));
  for (const name of ["a", "b"]) {
    ended.note(ledger = taken(ledger, name));
    ended.note(ledger = released(ledger, name));
  }
  ended.note(ledger = taken(ledger, "a"));
  assert.deepEqual(fences(), [1, 2, 0]);
  ended.note(taken(released(taken(ledger, "b"), "b"), "c"));
  assert.deepEqual(fences(), [4, 4, 4]);
});
