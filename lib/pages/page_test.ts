// deno-lint-ignore-file pages/no-use-after-give
import assert from "node:assert/strict";
import { give, Slot } from "./page.ts";

Deno.test("give empties the giver's views, and the next owner finds the bytes", () => {
  const slot = new Slot(3, new ArrayBuffer(64), "pool");
  const page = slot.takeFrom("pool");
  const part = page.bytes.subarray(8, 16).fill(7);
  give(page, "peer");
  assert.equal(part.byteLength, 0);
  part[0] = 9;
  assert.throws(() => part.fill(9), TypeError);
  assert.deepEqual([...slot.takeFrom("peer").bytes.subarray(7, 10)], [0, 7, 7]);
});

Deno.test("a page that was given can be neither used nor given, also when its memory is back", () => {
  const slot = new Slot(3, new ArrayBuffer(64), "pool");
  const page = slot.takeFrom("pool");
  const same = page;
  give(page, "pool");
  const next = slot.takeFrom("pool");
  // @ts-expect-error: types refuse it too.
  const use = () => page.bytes;
  assert.throws(use, /Page 3 is used after it was given/);
  assert.throws(() => give(same, "pool"), /used after it was given/);
  assert.equal(next.bytes.byteLength, 64);
});

Deno.test("a page has one owner at a time", () => {
  const slot = new Slot(3, new ArrayBuffer(64), "peer");
  assert.throws(() => slot.takeFrom("pool"), { code: "EPROTO" });
  slot.takeFrom("peer");
  assert.throws(() => slot.takeFrom("peer"), { code: "EPROTO" });
});
