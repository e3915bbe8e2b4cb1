import assert from "node:assert/strict";
import { amount } from "../../../tests/support/form.ts";
import { meet, World } from "../copies.ts";
import { Connection, DATABASE, databasesOf, simulateDatabases } from "./databases_random.ts";

Deno.test("an SQLite database that is used on several copies at random keeps every commit, and never has another one's log", () =>
  simulateDatabases(1, amount(4, 20)));

for (
  const [seed, promise] of [
    [96, "a log that lost its name does not get it back beside another database"],
    [133, "a copy that gives up the names keeps its database, while another moves the same version aside"],
    [135, "such a database stays beside its log when it is written"],
    [248, "a revived log does not stay beside a database whose writer had another log"],
  ] as const
) Deno.test(`seed ${seed}: ${promise}`, () => simulateDatabases(seed, 1));

Deno.test("an old version of a log, which another copy kept as a conflict file, does not return beside the closed database", () =>
  World.with(2, ([a, b]) => {
    const commit = (connection: Connection, ...words: string[]) =>
      words.forEach((word) => connection.commit(`${word},`));
    const onA = new Connection(a, "1,");
    commit(onA, "a1");
    b.receive(a);
    const onB = new Connection(b, "2,");
    commit(onB, "b1");
    commit(onA, "a2", "a3", "a4");
    a.receive(b);
    commit(onA, "a5");
    commit(onB, "b2", "b3", "b4", "b5", "b6", "b7", "b8");
    a.receive(b);
    onB.close(false);
    b.receive(a);
    databasesOf(b);
    onA.close(false);
    meet([a, b]);
    assert.deepEqual(databasesOf(a), ["a1,b1,b2,b3,b4,b5,b6,b7,b8,", "a1,a2,a3,a4,a5,"]);
  }, (copy) => void copy.write("db", DATABASE)));

Deno.test("a snapshot from before a conflict was resolved stays restored, although another copy wrote the log", () =>
  World.with(2, ([a, b]) => {
    const onA = new Connection(a, "1,");
    const onB = new Connection(b, "2,");
    onA.commit("a,");
    onB.commit("b,");
    for (let i = 0; i < 2; i++) for (const [to, from] of [[a, b], [b, a]]) to.receive(from);
    for (const connection of [onA, onB]) connection.close(false);
    const before = meet([a, b]);
    const lost = a.entries().find(({ path }) => /^db\.conflict-\w+-\w+$/.test(path))!.path;
    const winner = a.read("db").endsWith("a,") ? a : b;
    winner.snapshot("before");
    for (const suffix of ["", "-wal", "-shm"]) winner.mv(lost + suffix, `db${suffix}`);
    meet([a, b]);
    winner.log("restore", { snapshot: "before", path: "", held: [] });
    winner.apply();
    for (const [to, from] of [[a, b], [b, a]]) to.receive(from);
    assert.deepEqual(meet([a, b]), before);
  }, (copy) => void copy.write("db", DATABASE)));

// A mount takes its locks again only after its node is back, and the program then makes the journal hot.
for (const [suffix, text] of [["-journal", "\0".repeat(28)], ["-wal", ""]]) {
  Deno.test(`a ${suffix} that is not hot yet loses its name when another copy's database arrives`, () =>
    World.with(2, ([a, b]) => {
      a.writeNew(`db${suffix}`, text);
      b.write("other", "x");
      a.receive(b);
      assert.equal(a.read(`db${suffix}`), text);
      b.write("db", `${DATABASE}b1,`);
      a.receive(b);
      assert.equal(a.find(`db${suffix}`), undefined);
      meet([a, b]);
    }, (copy) => void copy.write("db", DATABASE)));
}

Deno.test("a file that only has the name of a journal stays", () =>
  World.with(2, ([a, b]) => {
    a.writeNew("db-journal", "Dear diary");
    a.writeNew("notes-journal", "");
    for (const name of ["db", "notes"]) b.write(name, name === "db" ? `${DATABASE}b1,` : "text");
    a.receive(b);
    assert.deepEqual([a.read("db-journal"), a.read("notes-journal")], ["Dear diary", ""]);
  }, (copy) => ["db", "notes"].forEach((name) => copy.write(name, name === "db" ? DATABASE : "old"))));
