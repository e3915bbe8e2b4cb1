import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { seeded } from "../../../state/disk/random.ts";
import { applyChange, type Context, firstLedger, Ledger } from "./mod.ts";

const crypto = { hash: (text: string) => hash("sha256", text), verify: () => false };

Deno.test("Ledger: rows, differences and hash are those of a Map, in any order of changes", () => {
  const random = seeded(1);
  const model = new Map<string, number>();
  let ledger = Ledger.EMPTY;
  for (let round = 0; round < 40; round++) {
    const before = ledger;
    for (let left = 100; left > 0; left--) {
      const key = `${random.below(300)}`;
      const value = random.chance(round < 20 ? 0.8 : 0.02) ? left : undefined;
      ledger = ledger.with("counters", key, value);
      if (value) model.set(key, value);
      else model.delete(key);
    }
    assert.deepEqual(new Map(ledger.all("counters")), model);
    const direct = Ledger.EMPTY.withRows([...model].sort().map(([key, value]) => ["counters", key, value]));
    assert.equal(direct.hash(crypto), ledger.hash(crypto));
    assert.equal(before.withRows(ledger.since(before)).hash(crypto), ledger.hash(crypto));
    assert.notEqual(ledger.with("counters", "7", -1).hash(crypto), ledger.hash(crypto));
  }
});

Deno.test("applyChange: 10,000 files fit, or 64 MiB, and no more", () => {
  for (const [bytes, expected] of [[1, 10_000], [65_536, 1024], [65_537, 0]]) {
    const write = { kind: "write", id: "i", data: btoa("x".repeat(bytes)), mode: 0, time: 0 } as const;
    let ledger = firstLedger("a");
    let count = 0;
    for (; count <= expected; count++) {
      const context = { rules: { crypto }, height: 1 } as unknown as Context;
      const outcome = applyChange(ledger, { ...write, path: `${count}` }, { author: "a", key: "a" }, context);
      if (outcome.refusal) break;
      ({ ledger } = outcome);
    }
    assert.equal(count, expected);
  }
});
