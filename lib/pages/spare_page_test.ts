import assert from "node:assert/strict";
import { give, type Page, PAGE_BYTES } from "./page.ts";
import { sparePage } from "./spare_page.ts";

Deno.test("sparePage gives a bounded number of copies, each in memory of its own", () => {
  assert.equal(sparePage(new Uint8Array(10)), undefined);
  assert.equal(sparePage(new Uint8Array(PAGE_BYTES + 1)), undefined);
  const data = new Uint8Array(PAGE_BYTES);
  const pages: Page[] = [];
  for (let page; (page = sparePage(data.fill(pages.length))) && pages.length < 100;) pages.push(page);
  assert.equal(pages.length, 16);
  for (const [value, page] of pages.entries()) {
    assert.deepEqual(page.bytes, data.fill(value));
    give(page, "pool");
  }
  give(sparePage(data)!, "pool");
});
