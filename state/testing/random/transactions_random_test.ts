import assert from "node:assert/strict";
import { amount } from "../../../tests/support/form.ts";
import { type Copy, World } from "../copies.ts";
import { meetRepairing } from "../schedules.ts";
import { DATABASE, databasesOf, simulateTransactions, Transaction } from "./transactions_random.ts";

for (const mode of ["delete", "truncate"] as const) {
  Deno.test(`random transactions in journal mode ${mode} keep every commit, and leave no corrupt database`, () =>
    simulateTransactions(1, amount(2, 40), mode));
}

for (
  const [seed, mode, promise] of [
    [138, "delete", "a journal that another copy rolled back returns with the transaction's next version"],
    [272, "delete", "a transaction does not give way to a journal whose database has lost"],
    [82, "truncate", "an empty journal that gave way returns under its name"],
  ] as const
) Deno.test(`seed ${seed}: ${promise}`, () => simulateTransactions(seed, 1, mode));

function test(promise: string, act: (copies: Copy[]) => void): void {
  Deno.test(promise, () => World.with(3, act, (copy) => void copy.write("db", DATABASE)));
}

function commit(copy: Copy, ...words: string[]): void {
  for (const word of words) new Transaction(copy, word).commit();
}

test("half a transaction that has lost does not stay beside the whole one", ([a, b]) => {
  const transaction = new Transaction(a, "a").spill();
  commit(b, "b1", "b2");
  b.receive(a);
  commit(b, "b3");
  transaction.commit();
  assert.equal(meetRepairing([a, b]).length, 2);
  assert.deepEqual(databasesOf(a), ["b1,b2,b3,", "a,"]);
});

test("a third copy shows the journal of the database that wins", ([a, b, c]) => {
  commit(a, "a1", "a2");
  for (const copy of [a, b]) {
    new Transaction(copy, "half").spill().kill();
    c.receive(copy);
  }
  assert.equal(c.read("db-journal"), a.read("db-journal"));
  meetRepairing([a, b, c]);
  assert.deepEqual(databasesOf(c), ["a1,a2,", ""]);
});

test("a killed writer's database gets its journal back where that was moved aside", ([a, b]) => {
  new Transaction(a, "a").spill().kill();
  commit(b, "b1", "b2");
  const news = a.newsFor(b);
  a.receive(b);
  b.take(news);
  b.receive(a);
  assert.deepEqual(databasesOf(b), ["", "b1,b2,"]);
});

test("a transaction whose journal was moved aside does not win the name without it", ([a, b]) => {
  const transaction = new Transaction(a, "a").spill();
  commit(b, "b1", "b2");
  b.receive(a);
  const whole = b.read("db");
  for (let i = 0; i < 30; i++) transaction.spill();
  b.receive(a);
  assert.equal(b.read("db"), whole);
  transaction.commit();
  meetRepairing([a, b]);
  assert.deepEqual(databasesOf(a), ["b1,b2,", "a,"]);
});

test("a conflict file with a copy's last commits stays when the database is moved or restored", ([a, b]) => {
  commit(a, "a");
  commit(b, "b1", "b2");
  const before = meetRepairing([a, b]);
  b.snapshot("before");
  b.mv("db", "other");
  assert.equal(meetRepairing([a, b]).length, 2);
  for (const { path } of b.entries()) b.rm(path);
  meetRepairing([a, b]);
  b.log("restore", { snapshot: "before", path: "", held: [] });
  b.apply();
  assert.deepEqual(meetRepairing([a, b]), before);
});

test("a writer that is killed after its database lost the name keeps its earlier commits", ([a, b]) => {
  commit(a, "a1");
  commit(b, "b1", "b2", "b3");
  const [onA, onB] = [a, b].map((copy) => new Transaction(copy, "half").spill());
  a.receive(b);
  onA.spill().kill();
  onB.kill();
  meetRepairing([a, b]);
  assert.deepEqual(databasesOf(b), ["b1,b2,b3,", "a1,"]);
});
