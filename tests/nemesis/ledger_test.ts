/** The nemesis is worth only as much as its ledger notices. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { digestOf } from "./contents.ts";
import { type FilesByPath, Ledger } from "./ledger.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const treeOf = (files: Record<string, string>): FilesByPath =>
  new Map(Object.entries(files).map(([path, text]) => [path, bytes(text)]));

Deno.test("Ledger: a file may have the contents of a failed save, but not older ones than the last acknowledged", () => {
  const ledger = new Ledger();
  for (const [text, isAcknowledged] of [["one", true], ["two", true], ["three", false]] as const) {
    ledger.change("alpha", "d/f", [digestOf(bytes(text))], isAcknowledged);
  }
  const lost = (files: Record<string, string>) => ledger.lost(treeOf(files)).size;
  assert.deepEqual([{ "d/f": "one" }, { "d/f": "two" }, { "d/f": "three" }].map(lost), [1, 0, 0]);
  assert.equal(lost({}), 1);
  assert.equal(ledger.lost(treeOf({}), "beta").size, 0);
});

Deno.test("Ledger: the lines of one descriptor must be in one version, once, among no foreign lines", () => {
  const ledger = new Ledger();
  for (const line of ["a", "b"]) ledger.append("alpha", "d/log", line, "a");
  assert.equal(ledger.lost(treeOf({ "d/log": "", "d/log.conflict-1": "a\nb\n" })).size, 0);
  assert.match(ledger.lost(treeOf({ "d/log": "a\n" })).get("a")!, /No version .* b$/);
  assert.match(ledger.lost(treeOf({ "d/log": "a\n", "d/log.conflict-1": "b\n" })).get("a")!, /spread/);
  assert.deepEqual(ledger.damage(treeOf({ "d/log": "a\nb\n" })), []);
  assert.match(ledger.damage(treeOf({ "d/log": "a\nb\nb\n" })).join(), /twice/);
  assert.match(ledger.damage(treeOf({ "d/log": "a\n\0\0b\n" })).join(), /nobody wrote/);
});

Deno.test("Ledger: a missing row and a corrupt database are noticed", () => {
  const path = Deno.makeTempFileSync();
  {
    using db = new DatabaseSync(path);
    db.exec("CREATE TABLE words(word TEXT PRIMARY KEY); INSERT INTO words VALUES('a')");
  }
  const file = Deno.readFileSync(path);
  Deno.removeSync(path);
  const ledger = new Ledger();
  for (const row of ["a", "b"]) ledger.insert("alpha", "d/db", row);
  assert.deepEqual([...ledger.lost(new Map([["d/db", file]])).keys()], ["b"]);
  assert.deepEqual(ledger.damage(new Map([["d/db", file]])), []);
  assert.match(ledger.damage(new Map([["d/db", file.fill(0, 8192)]])).join(), /corrupt/);
});
