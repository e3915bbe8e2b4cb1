/** Programs on two copies that write one open file without a pause, so that each merge finds a newer local version. */
import assert from "node:assert/strict";
import { type Copy, cross, meet, World } from "./copies.ts";
import { Connection, DATABASE, databasesOf } from "./random/databases_random.ts";

const ROUNDS = 6;
const WRITES_IN_TRANSIT = 3;
/** The first exchange shows the tie, and the second ends it. */
const ROUNDS_TO_DECIDE = 2;

/** Exchanges while both go on writing. Returns what each wrote, and the conflict files after each exchange. */
function writeAndExchange([a, b]: Copy[], write: (side: number, word: string) => void) {
  const written = ["", ""];
  const writeOnBoth = () =>
    ["a", "b"].forEach((name, side) => {
      const word = `${name}${written[side].length},`;
      write(side, word);
      written[side] += word;
    });
  const conflicts = Array.from({ length: ROUNDS }, () => {
    writeOnBoth();
    cross(a, b, () => {
      for (let i = 0; i < WRITES_IN_TRANSIT; i++) writeOnBoth();
    });
    return b.entries().filter(({ path }) => path.includes(".conflict-")).length;
  });
  return { written, conflicts };
}

/** One more exchange brings the loser's conflict files to the winner. */
function assertDecided(conflicts: number[]): void {
  assert.equal(conflicts.at(-1), conflicts[ROUNDS_TO_DECIDE + 1], `Conflict files pile up: ${conflicts}`);
}

for (const use of ["private", "shared"] as const) {
  Deno.test(`of two busy writers of a ${use} file, one keeps the name`, () =>
    World.with(2, (copies) => {
      const inos = copies.map((copy) => copy.at("log"));
      copies.forEach((copy, side) => {
        copy.held.add(inos[side]);
        copy.uses.set(inos[side], use);
      });
      const { written, conflicts } = writeAndExchange(copies, (side, word) => {
        const copy = copies[side];
        const ino = inos[side];
        copy.log("write", { ino, offset: copy.index.node(ino)!.size, bytes: new TextEncoder().encode(word) });
        copy.log("settle", { ino });
        copy.apply();
      });
      assertDecided(conflicts);
      meet(copies);
      const [a] = copies;
      assert.equal(a.read("log"), `\0${written[1]}`);
      assert.ok(a.entries().some(({ path }) => a.read(path) === `\0${written[0]}`));
    }, (copy) => void copy.write("log", "\0")));
}

Deno.test("of two busy connections in WAL mode, one keeps the name, and the other gets a conflict file with its log", () =>
  World.with(2, ([a, b]) => {
    const onA = new Connection(a, "1,");
    onA.commit("first,");
    b.receive(a);
    const connections = [onA, new Connection(b, "2,")];
    const { written, conflicts } = writeAndExchange([a, b], (side, word) => connections[side].commit(word));
    assertDecided(conflicts);
    for (const connection of connections) connection.close(false);
    meet([a, b]);
    assert.deepEqual(databasesOf(a), [`first,${written[1]}`, `first,${written[0]}`]);
    assert.equal(a.entries().filter(({ path }) => /^db\.conflict-.*-wal$/.test(path)).length, 1);
  }, (copy) => void copy.write("db", DATABASE)));
