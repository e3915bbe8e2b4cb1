import assert from "node:assert/strict";
import { RoomBudget } from "./room_budget.ts";

/** A disk with a reserve of 400 bytes. */
const roomOf = (available) => ({ available, reserve: 400, free: Math.max(0, available - 400) });

Deno.test("optional writes leave the reserve alone, and acknowledged ones leave its last quarter", () => {
  for (const [take, left] of [["takeSpare", 400], ["takeForVersion", 100]]) {
    let available = 1000;
    const budget = new RoomBudget(() => roomOf(available));
    while (available > 0 && budget[take](50)) available -= 50;
    assert.equal(available, left, take);
    available += 50;
    assert.ok(budget[take](50), "Freed space is seen at once");
  }
});

Deno.test("a disk that another program fills is noticed within a megabyte", () => {
  let available = 2 ** 40;
  const budget = new RoomBudget(() => roomOf(available));
  assert.ok(budget.takeSpare(2 ** 19));
  available = 0;
  assert.ok(!budget.takeSpare(2 ** 19 + 1));
});

Deno.test("an empty version fits on a full disk, and anything fits on a disk without a limit", () => {
  assert.ok(new RoomBudget(() => roomOf(0)).takeForVersion(0));
  assert.ok(new RoomBudget(() => undefined).takeSpare(2 ** 50));
});
