/** Replicas that resolve one conflict while they are apart. */
import assert from "node:assert/strict";
import { type Copy, cross, meet, World } from "../testing/copies.ts";

type Choice = (copy: Copy, conflict: string, file: string) => void;

const WON = "one\nwon\n";
const LOST = "one\nlost\n";
const BY_HAND = "one\nwon and lost\n";

const current: Choice = (copy, conflict) => copy.rm(conflict);
const both: Choice = (copy, conflict, file) => copy.mv(conflict, `${file}.kept`);
const other: Choice = (copy, conflict, file) => copy.mv(conflict, file);
const writing = (text: string): Choice => (copy, conflict, file) => {
  copy.write(file, text);
  // A new file that equals the one with its name is no conflict any more.
  if (copy.find(conflict) !== undefined) copy.rm(conflict);
};
/** This is how a synced folder sends `mv CONFLICT FILE`. */
const saving: Choice = (copy, conflict, file) => {
  copy.write(`${file}.tmp`, LOST);
  copy.mv(`${file}.tmp`, file);
  if (copy.find(conflict) !== undefined) copy.rm(conflict);
};

/** Each has a file of its own: a conflict of two writes, of two new files, and one whose name is permanent. */
const KINDS = ["written.txt", "written.bin", "created.txt", "named.txt"];

/** The texts of the files and of the conflict files that each kind ends with, after two replicas have made these choices. */
async function outcomes(first: Choice, second: Choice): Promise<{ texts: string[]; conflicts: number }[]> {
  const found: { texts: string[]; conflicts: number }[] = [];
  const namesIn = (copy: Copy, dir: string): string[] =>
    copy.tree().map((line) => line.split(" ")[0]).filter((path) =>
      path.startsWith(`${dir}/`) && path !== `${dir}/`
    );
  await World.with(2, ([a, b]) => {
    const cases = KINDS.flatMap((kind) =>
      [[a, b], [b, a]].map((pair, i) => ({ dir: `${i}${kind}`, kind, pair }))
    );
    for (const { dir, kind } of cases) {
      b.write(`${dir}/${kind}`, WON);
      a.write(kind === "named.txt" ? `${dir}/${kind}.conflict-00000000-00000000` : `${dir}/${kind}`, LOST);
    }
    meet([a, b]);
    for (const { dir, kind, pair } of cases) {
      const conflict = namesIn(a, dir).find((path) => path.includes(".conflict-"))!;
      const file = `${dir}/${kind}`;
      if (a.read(file) !== WON) throw new Error(`${file} has the other winner`);
      first(pair[0], conflict, file);
      second(pair[1], conflict, file);
    }
    // A replica may answer the other's choice with a record of its own.
    cross(a, b, () => {});
    meet([a, b]);
    for (const { dir } of cases) {
      const names = namesIn(a, dir);
      const texts = [...new Set(names.map((path) => a.read(path)))].sort();
      found.push({ texts, conflicts: names.filter((path) => path.includes(".conflict-")).length });
    }
  }, (copy) => {
    for (const kind of KINDS) {
      for (const dir of [`0${kind}`, `1${kind}`]) {
        copy.mkdir(dir);
        if (kind.startsWith("written")) copy.write(`${dir}/${kind}`, "one\nold\n");
      }
    }
  });
  return found;
}

const later = (choice: Choice): Choice => (copy, conflict, file) => {
  choice(copy, conflict, file);
  copy.write(file, BY_HAND);
};
const onlyEdit: Choice = (copy, _, file) => void copy.write(file, BY_HAND);

/** Without a number of conflicts, it depends on the kind: a file that both have moved ends at one of the two places. */
const CASES: readonly (readonly [string, Choice, Choice, texts: string[], conflicts?: number])[] = [
  ["keep current, and keep other", current, other, [LOST, WON], 1],
  ["keep both, and keep other", both, other, [LOST, WON]],
  ["keep current, and the other text saved over it", current, saving, [LOST, WON], 1],
  ["keep current, and the other text written over it", current, writing(LOST), [LOST, WON], 1],
  ["keep both, and a merge by hand", both, writing(BY_HAND), [LOST, WON, BY_HAND], 1],
  ["keep other, and a merge by hand", other, writing(BY_HAND), [LOST, BY_HAND], 1],
  ["keep other twice", other, writing(LOST), [LOST], 0],
  ["keep current twice, and an edit after one", current, later(current), [BY_HAND], 0],
  ["keep current, and only an edit", current, onlyEdit, [BY_HAND], 0],
];

for (const [name, first, second, texts, conflicts] of CASES) {
  Deno.test(`replicas that are apart keep all chosen texts, and no other: ${name}`, async () => {
    const all = await outcomes(first, second);
    assert.deepEqual(all.map((one) => one.texts), all.map(() => texts.toSorted()));
    if (conflicts !== undefined) assert.deepEqual(all.map((one) => one.conflicts), all.map(() => conflicts));
  });
}

Deno.test("a resolution does not undo another replica's move", async () => {
  await World.with(2, ([a, b]) => {
    a.write("f", LOST);
    b.write("f", WON);
    meet([a, b]);
    b.rm(b.tree()[1].split(" ")[0]);
    a.mv("f", "g");
    assert.deepEqual(meet([a, b]).map((line) => line.split(" ")[0]), ["g"]);
  }, (copy) => copy.write("f", "old"));
});
