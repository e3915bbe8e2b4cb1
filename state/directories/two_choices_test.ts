/** Replicas that resolve one conflict while they are apart. */
import assert from "node:assert/strict";
import { slow } from "../../tests/support/form.ts";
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
      path.startsWith(dir) && !path.endsWith("/")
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

const directoryOf = (file: string): string => file.split("/")[0];
const renamed = (choice: Choice): Choice => (copy, conflict, file) => {
  choice(copy, conflict, file);
  copy.mv(file, `${file}.final`);
};
const moved = (choice: Choice): Choice => (copy, conflict, file) => {
  choice(copy, conflict, file);
  copy.mkdir(`${file}.dir`);
  copy.mv(file, `${file}.dir/final`);
};
const parentRenamed = (choice: Choice): Choice => (copy, conflict, file) => {
  choice(copy, conflict, file);
  copy.mv(directoryOf(file), `${directoryOf(file)}.final`);
};
const renamedFirst = (choice: Choice): Choice => (copy, conflict, file) => {
  const to = `${directoryOf(file)}/new-${file.split("/")[1]}`;
  copy.mv(file, to);
  // Only a losing version follows its file.
  choice(copy, copy.find(conflict) === undefined ? conflict.replace(file, to) : conflict, to);
};
/** The edit does not touch the line of the conflict, so it would merge with the other choice. */
const edited = (choice: Choice): Choice => (copy, conflict, file) => {
  choice(copy, conflict, file);
  copy.write(file, `zero\n${copy.read(file)}`);
};
const asItIs = (choice: Choice): Choice => choice;

Deno.test("both chosen texts stay if a replica renames the file", async () => {
  for (const outcome of await outcomes(renamed(current), saving)) {
    assert.deepEqual(outcome, { texts: [LOST, WON], conflicts: 1 });
  }
});

for (const [way, keepOther] of Object.entries({ moving: other, saving })) {
  for (const [name, form] of Object.entries({ renamedFirst, edited, renamed, moved, parentRenamed })) {
    slow.test(`both chosen texts stay: ${name} on either replica or on both, and keep other by ${way}`, async () => {
      for (const [first, second] of [[form, asItIs], [asItIs, form], [form, form]]) {
        const expected = [
          first === edited ? `zero\n${WON}` : WON,
          second === edited ? `zero\n${LOST}` : LOST,
        ];
        const all = await outcomes(first(current), second(keepOther));
        assert.deepEqual(all.map((one) => one.texts), all.map(() => expected.toSorted()));
      }
    });
  }
}

slow.test("equal choices stay resolved, wherever the file goes", async () => {
  for (const form of [renamed, renamedFirst, moved, parentRenamed]) {
    for (const outcome of await outcomes(form(current), later(current))) {
      assert.deepEqual(outcome, { texts: [BY_HAND], conflicts: 0 });
    }
  }
});

slow.test("an editor that moves the file aside to save it makes no choice", async () => {
  const savingTwice: Choice = (copy, _, file) => {
    for (const text of ["draft\n", BY_HAND]) {
      copy.mv(file, `${file}.tmp`);
      copy.write(file, text);
      copy.rm(`${file}.tmp`);
    }
  };
  const [named] = (await outcomes(current, savingTwice)).slice(-1);
  assert.deepEqual(named, { texts: [BY_HAND], conflicts: 0 });
});

slow.test("a replica that only passes two choices on adds no conflict file", async () => {
  await World.with(3, ([a, b, c]) => {
    a.write("f", LOST);
    b.write("f", WON);
    const conflict = meet([a, b, c])[1].split(" ")[0];
    renamed(writing(BY_HAND))(a, conflict, "f");
    saving(b, conflict, "f");
    a.receive(b);
    c.receive(a);
    assert.deepEqual(meet([a, b, c]).map((line) => line.split(" = ")[1]).sort(), [LOST, BY_HAND]);
  }, (copy) => copy.write("f", "one\nold\n"));
});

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
