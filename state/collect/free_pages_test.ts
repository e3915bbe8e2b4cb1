import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import type { DatabaseGuard } from "../guard/mod.ts";
import { FreePages } from "./free_pages.ts";

Deno.test("FreePages: each step releases a batch of pages, until few are free", () => {
  using db = new DatabaseSync(":memory:");
  db.exec("PRAGMA auto_vacuum = INCREMENTAL; CREATE TABLE t AS SELECT zeroblob(10000000); DELETE FROM t");
  const count = () => db.prepare("PRAGMA page_count").get()!.page_count as number;
  const before = count();
  const pages = new FreePages(db, { recordCheckpoint() {} } as DatabaseGuard);
  pages.collected();
  let steps = 0;
  while (pages.release()) steps++;
  assert.ok(count() < before / 2, `${count()} of ${before} pages are left`);
  assert.ok(steps < 100, `${steps} steps for ${before - count()} pages`);
});
