import assert from "node:assert/strict";
import { mayAdminister, paperSuspects, withoutGuestSettings } from "./guests.ts";

const GUESTS = ["guest", "guest2"];
const headOf = (serials, fields = {}) => ({ lineage: Object.entries(serials), paper: "paper", ...fields });

Deno.test("a guest administers only a vault that it started, and to which no member has written", () => {
  const rows = [
    [{}, true],
    [{ guest: 1, formerKey: 2, guest2: 3 }, true],
    [{ owner: 1, guest: 2 }, false],
    [{ guest: 1, owner: 2 }, false],
    [{ guest2: 1, guest: 2 }, false],
  ];
  for (const [serials, expected] of rows) {
    assert.equal(
      mayAdminister(headOf(serials), ["guest", "formerKey"], GUESTS),
      expected,
      JSON.stringify(serials),
    );
    assert.ok(mayAdminister(headOf(serials), ["owner"], GUESTS));
  }
});

Deno.test("a guest's paper key and shorter retention are undone, but a member's never are", () => {
  const seen = headOf({ owner: 1 }, { retention: { everything: 2, hourly: 7, daily: 90 } });
  const settings = { paper: "new", retention: { everything: 0, hourly: 30, daily: 1 } };
  const undone = withoutGuestSettings(headOf({ owner: 1, guest: 2 }, settings), "guest", seen, GUESTS);
  assert.deepEqual([undone.paper, undone.retention], ["paper", { everything: 2, hourly: 30, daily: 90 }]);
  assert.deepEqual(
    withoutGuestSettings(headOf({ owner: 1, guest: 2 }), "guest", seen, GUESTS).retention,
    seen.retention,
  );
  for (const [serials, by] of [[{ owner: 2, guest: 3 }, "guest"], [{ owner: 1, guest: 2 }, "owner"]]) {
    const head = headOf(serials, settings);
    assert.deepEqual(withoutGuestSettings(head, by, seen, GUESTS), head);
  }
});

Deno.test("the guests that may have set a vault's paper key are named", () => {
  const head = headOf({ owner: 1, guest: 2, guest2: 3 });
  const rows = [
    [head, {}, {}, []],
    [head, {}, { hasRetired: true }, GUESTS],
    [head, {}, { hasRetired: true, own: "paper" }, []],
    [headOf({ guest: 1, owner: 2 }), {}, {}, ["guest"]],
    [head, { head, paperSuspects: ["guest"] }, {}, ["guest"]],
    [head, { head: headOf({ owner: 1, guest: 2 }, { paper: "old" }), paperSuspects: [] }, {}, ["guest2"]],
  ];
  for (const [i, [now, before, papers, expected]] of rows.entries()) {
    assert.deepEqual(paperSuspects(now, before, GUESTS, papers), expected, `row ${i}`);
  }
});
