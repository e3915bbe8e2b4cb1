import assert from "node:assert/strict";
import {
  applyChange,
  CHANGE,
  type Context,
  firstLedger,
  type Lease,
} from "../../mesh/consensus/ledger/mod.ts";
import { type Additions, type Change, nextNote, NOTE, type Note, noteFound } from "./note.ts";
import { noteChanges, notePath, readNote } from "./note_files.ts";

const EMPTY: Note = { fence: 1, changes: [], unsent: [] };
const NOTHING: Additions = { fence: 1, changes: [], files: [], unsent: [], sent: [], caughtUp: undefined };
const id = (number: number) => `${number}`.padStart(64, "0");
const change = (share: number, from: number, to: number): Change => (
  { share: id(share), node: id(0), author: "a".repeat(11), spans: [[from, to]] }
);

/** Stores a note as the voters would. */
function stored(ledger: ReturnType<typeof firstLedger>, name: string, note: Note) {
  ledger = ledger.with("leases", name, { fence: note.fence } as Lease);
  const context = { height: 1, rules: {} } as Context;
  for (const unnamed of noteChanges(ledger, name, note, 0)) {
    const outcome = applyChange(
      ledger,
      CHANGE.parse({ ...unnamed, id: "id" }),
      { author: "a", key: "a" },
      context,
    );
    assert.equal(outcome.refusal, undefined);
    ledger = outcome.ledger;
  }
  return ledger;
}

Deno.test("nextNote joins spans that touch, and forgets volumes that are no longer shared", () => {
  let note = EMPTY;
  for (const one of [change(1, 0, 2), change(2, 0, 1), change(1, 2, 3), change(1, 7, 8)]) {
    note = nextNote(note, { ...NOTHING, changes: [one] }, () => true);
  }
  const { changes } = nextNote(note, NOTHING, (share) => share === id(1));
  assert.deepEqual(changes.map(({ spans }) => spans), [[[0, 3], [7, 8]]]);
});

Deno.test("nextNote keeps the last state of each file, with the latest at the end", () => {
  const old = { ...EMPTY, files: ["+aaaaaaaa", "+bbbbbbbb", "-cccccccc"] };
  const { files } = nextNote(old, { ...NOTHING, files: ["-aaaaaaaa", "+cccccccc"] }, () => true);
  assert.deepEqual(files, ["+bbbbbbbb", "=aaaaaaaa", "+cccccccc"]);
});

Deno.test("a holder that left no note makes every node catch up again", () => {
  const note = { ...EMPTY, fence: 5, caughtUp: ["a"] };
  assert.deepEqual([5, 6].map((fence) => noteFound(note, fence).caughtUp), [["a"], []]);
  assert.deepEqual([0, 1].map((fence) => noteFound(undefined, fence).caughtUp), [undefined, []]);
});

Deno.test("the largest note fits into a file of /agreed, under any name of a lock", () => {
  let note: Note = { ...EMPTY, caughtUp: [] };
  for (let i = 0; i < 3000; i++) {
    const first = 2 ** 47 + 3 * i;
    const share = Math.floor(i / 10);
    const unsent = [{ share: id(share), node: id(i), sinceMs: Date.now() }];
    const files = [`+${`${i}`.padStart(8, "0")}`];
    note = nextNote(
      note,
      { ...NOTHING, files, changes: [change(share, first, first + 1)], unsent, caughtUp: id(i) },
      () => true,
    );
  }
  NOTE.parse(note);
  for (const name of ["lock/..", "lock/a/b", `lock/${"é".repeat(200)}`, `lock/${"a".repeat(200)}`]) {
    assert.deepEqual(readNote(stored(firstLedger("a"), name, note), name), note);
  }
});

Deno.test("many locks fill a bounded part of /agreed, and notes with changes stay longest", () => {
  let ledger = stored(firstLedger("a"), "lock/first", { ...EMPTY, changes: [change(1, 0, 1)] });
  for (let i = 0; i < 1200; i++) ledger = stored(ledger, `lock/job-${i}`, EMPTY);
  assert.ok(ledger.count("children", ".locks") <= 1000);
  const isKept = (name: string) => ledger.get("files", notePath(`lock/${name}`)) !== undefined;
  assert.deepEqual(["first", "job-0", "job-1199"].map(isKept), [true, false, true]);
});
