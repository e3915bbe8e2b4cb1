/** The parts of the page that need no browser. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import * as fc from "fast-check";
import { diffLines } from "../../faces/page/app/base/diff.ts";
import { labelled } from "../../faces/page/app/base/names.ts";
import { recipeText, stageText } from "../../faces/page/app/base/pipeline.ts";
import { canMerge, decode } from "../../faces/page/app/base/text.ts";
import { sorted } from "../../faces/page/app/folder/order.ts";
import { conflictPath } from "../../faces/page/app/offline/conflict_path.ts";
import type { Outcome } from "../../faces/page/app/offline/jobs.ts";
import { offlineFiles } from "../../faces/page/offline_files.ts";
import { isName, lostName } from "../../state/entries/mod.ts";
import { parsePipeline } from "../../translators/pipeline/mod.ts";
import { parseRecipe } from "../../translators/recipe/mod.ts";
import { nameMatcher } from "../../faces/client/files/name_matcher.ts";
import { nameMatcher as offlineMatcher } from "../../faces/page/app/offline/name_matcher.ts";
import { mergeEdits } from "../../faces/page/app/base/merge.ts";
import { type Request as RestoreRequest, sendInBatches } from "../../faces/page/app/base/restore_batches.ts";
import { withoutCommands } from "../../faces/page/app/base/continuation.ts";
import { cursorInJson } from "../../faces/page/app/editor/json_cursor.ts";
import { cursorInText } from "../../faces/page/app/editor/text_cursor.ts";
import { TimeLeft } from "../../faces/page/app/upload/time_left.ts";
import { questionText } from "../../services/folders/sync/backup/continuation_text.ts";

const SEEDED = { seed: 9, numRuns: 500 };
const textOf = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units), maxLength: 12 });

Deno.test("diffLines: the hunks make up both texts, and share only equal lines", () => {
  const text = textOf("a\n", "b\n", "c", "\n");
  fc.assert(
    fc.property(text, text, (a, b) => {
      const hunks = diffLines(a, b);
      assert.equal(hunks.flatMap(({ left }) => left).join(""), a);
      assert.equal(hunks.flatMap(({ right }) => right).join(""), b);
      for (const { isSame, left, right } of hunks) {
        if (isSame) assert.deepEqual(left, right);
        else assert.ok(!left.some((line) => right.includes(line)));
      }
    }),
    SEEDED,
  );
});

Deno.test("stageText: the node reads what was typed, in a path and in a recipe", () => {
  const value = textOf(...`a2C %,:/"'()[]{}\\\n#é`);
  fc.assert(
    fc.property(value, value, (p, q) => {
      const stages = [{ name: "a", values: { p, q } }, { name: "b", values: { p, q } }];
      const expected = stages.map(({ name }) => ({ name, args: [`p=${p}`, `q=${q}`] }));
      assert.deepEqual(parsePipeline(stages.map(stageText).join()), expected);
      assert.deepEqual(parseRecipe(Buffer.from(recipeText("in", stages)), "/r.fn").stages, expected);
    }),
    SEEDED,
  );
});

Deno.test("decode: a text is editable only where saving keeps its bytes", () => {
  const windows = decode(Buffer.from("\ufeffKöln\r\n"))!;
  assert.equal(windows.encode!(`${windows.text}x\n`), "\ufeffKöln\r\nx\r\n");
  const others = [
    Buffer.from("Köln\n\n", "latin1"),
    Buffer.from("Köln\n\n", "utf16le"),
    Buffer.from("Köln\r\n\n"),
  ];
  for (const bytes of others) {
    assert.deepEqual([decode(bytes)!.text, decode(bytes)!.encode], ["Köln\n\n", undefined]);
  }
  assert.equal(decode(Buffer.from("Kö").subarray(0, 2), true)!.text, "K");
  assert.ok(decode(Buffer.from(`name\0${",value".repeat(20)}`)));
  assert.equal(decode(new Uint8Array(64)), undefined);
});

Deno.test("canMerge: not a text whose encoding is a guess", () => {
  const encodings = ["utf8", "utf16le", "latin1"] as const;
  assert.deepEqual(encodings.map((one) => canMerge(decode(Buffer.from("Köln\n", one)))), [true, true, false]);
});

Deno.test("sorted: folders come first, and equal entries go by name", () => {
  const entry = (path: string, size: number, type = "file") => ({ path, size, type, modified: "2020-01-01" });
  const entries = [
    entry("a10", 5),
    entry("z", 9, "directory"),
    entry("a2", 5),
    entry("b", 7),
    entry("y", 1, "directory"),
  ];
  assert.equal(sorted(entries, "Largest first").map(({ path }) => path).join(), "y,z,b,a2,a10");
  assert.equal(sorted(entries, "Name, reversed").map(({ path }) => path).join(), "z,y,b,a10,a2");
});

Deno.test("labelled: the label stands before the extension", () => {
  assert.deepEqual(
    ["/a.b/c", "/v1.2.txt", "/a.tar.gz", "/.profile", "/v1.2", "/a.7z"].map((path) => labelled(path, 2)),
    ["/a.b/c (2)", "/v1.2 (2).txt", "/a (2).tar.gz", "/.profile (2)", "/v1.2 (2)", "/a (2).7z"],
  );
  assert.equal(labelled("/example.org", 2, true), "/example.org (2)");
});

/** Each pair is a text before and after a change, with `|` for the cursor. */
function checkCursors(move: typeof cursorInText, pairs: string[][]): void {
  for (const [before, expected] of pairs) {
    const after = expected.replace("|", "");
    const at = move(before.replace("|", ""), after, before.indexOf("|"));
    assert.equal(`${after.slice(0, at)}|${after.slice(at)}`, expected);
  }
}

Deno.test("cursorInText: the cursor stays in its line", () => {
  checkCursors(cursorInText, [
    ["a\nb|\n", "new\na\nb|\nnew\n"],
    ["a\n|b\n", "a\nnew\n|b\n"],
    ["gone\n😀 b|c\n", "x😀 b|c\n"],
    ["a\n|", "a\nnew\n|"],
  ]);
});

Deno.test("cursorInJson: the cursor stays in its value, or leaves all values", () => {
  checkCursors(cursorInJson, [
    ['{"z": "Trip|", "a": "Trip"}', '{\n  "a": "Trip",\n  "z": "Trip|"\n}\n'],
    ['{"z|": 1, "a": 2}', '{"a": 2, "z|": 1}'],
    ['{"a": [{"n": "|", "id": 2}]}', '{"a": [{"id": 1, "n": ""}, {"id": 2, "n": "|"}]}'],
    ['{"a": [1, {"n": "x|", "m": 1}]}', '{"a": [1, {"m": 2, "n": "x|"}]}'],
    ['{"a": "caf\\u00e9|"}', '{"a": "café|"}'],
    ['{"a": [1,| 2]}', '{"a": [0, 1,| 2]}'],
    ['{"b": [|], "a": 1}', '{"a": 1, "b": [|]}'],
    ['{"b": 12|, "a": 1}', '{"a": 1, "b": 12|}'],
    ['{"a": ["gone|", "b"]}', '{"a": ["b"]}\n|'],
  ]);
});

Deno.test("conflictPath: a volume takes it for a conflict, also of a long name", () => {
  for (const name of ["a.md", "😀".repeat(63)]) {
    const made = conflictPath(`/data/${name}`, "0123456789abcdef01").slice("/data/".length);
    assert.ok(isName(made) && name.startsWith(lostName(made)!), made);
  }
});

Deno.test("offlineFiles: the page's Worker links and runs with the modules that a browser gets", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-" });
  try {
    for (const [name, { read }] of offlineFiles()) {
      const contents = read();
      if (name.endsWith(".ts")) assert.doesNotMatch(String(contents), /\bDeno\.[a-z]|\bBuffer\./, name);
      await Deno.mkdir(dirname(`${folder}/${name}`), { recursive: true });
      await writeFile(`${folder}/${name}`, contents);
    }
    const worker = new Worker(`file://${folder}/lux9/faces/page/worker/main.ts`, { type: "module" });
    const run = (pipeline: string) =>
      new Promise<Outcome>((done) => {
        worker.onmessage = ({ data }) => done(data);
        worker.postMessage({
          kind: "run",
          pipeline,
          input: Buffer.from("b\nc\na\n"),
          names: ["sort", "head"],
        });
      });
    assert.equal(new TextDecoder().decode((await run("sort,head:2")).bytes), "a\nb\n");
    assert.match((await run("head:n=x")).error!, /must be of type integer/);
    assert.equal((await run("wc")).error, "wc runs only on the node");
    worker.terminate();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("a search takes patterns, and finds the same names offline", () => {
  const names = ["Tax.PDF", "a.pdf.txt", "why?.txt"];
  assert.deepEqual(names.filter(nameMatcher("*.pdf")), ["Tax.PDF"]);
  assert.deepEqual(names.filter(nameMatcher("why?")), ["why?.txt"]);
  const pattern = fc.string({ unit: fc.constantFrom("*", "?", "a", "😀"), maxLength: 5 });
  fc.assert(
    fc.property(
      pattern,
      textOf("A", "b", "😀"),
      (text, name) => nameMatcher(text)(name) === offlineMatcher(text)(name),
    ),
    SEEDED,
  );
});

Deno.test("the editor merges edits to different lines, and marks only those that collide", () => {
  const lines = (letters: string) => letters.replace(/./g, "$&\n");
  const merge = (theirs: string, yours: string) =>
    mergeEdits(lines("abcde"), [lines(theirs), lines(yours)], ["T", "Y"]);
  for (
    const [theirs, yours, both] of [
      ["abcdE", "Abcde", "AbcdE"],
      ["aBcde", "abCde", "aBCde"],
      ["bcdE", "abxcdE", "bxcdE"],
    ]
  ) {
    assert.deepEqual(merge(theirs, yours), { text: lines(both), hasConflict: false });
  }
  assert.deepEqual(merge("Abxde", "abydE"), {
    text: "A\nb\n<<<<<<< T\nx\n=======\ny\n>>>>>>> Y\nd\nE\n",
    hasConflict: true,
  });
  for (const [theirs, yours] of [["abcdex", "abcdey"], ["ae", "abCde"], ["ae", "abxcde"]]) {
    assert.ok(merge(theirs, yours).hasConflict);
  }
  const text = fc.string({ unit: fc.constantFrom("a", "b", "\n") });
  fc.assert(fc.property(text, text, (base, edited) => {
    for (const other of [base, edited]) {
      assert.deepEqual(mergeEdits(base, [other, edited], ["T", "Y"]), { text: edited, hasConflict: false });
    }
  }));
});

Deno.test("a restore of very many files and its Undo stay within the route's limits", async () => {
  let batchesLeft = Infinity;
  function route(request: RestoreRequest) {
    const { items } = request;
    assert.ok(items.length <= 10_000 && new Blob([JSON.stringify(request)]).size <= 2 ** 20, "too large");
    if (batchesLeft-- === 0) return Promise.reject(new Error("The disk is full"));
    const counts = { create: items.length, replace: 0, remove: 0, kept: 0, skipped: 0 };
    const undo = { items: items.map((item) => ({ ...item, base: item.source })), mode: "exact" as const };
    return Promise.resolve({ counts, changes: [], skipped: [], notes: [], digest: "", undo });
  }
  for (const name of ["", "語".repeat(40)]) {
    batchesLeft = Infinity;
    const items = Array.from({ length: 10_001 }, (_, i) => ({ path: `/${name}${i}`, source: `/s/${i}` }));
    const { undo } = await sendInBatches({ items }, route);
    assert.deepEqual(undo!.items.map(({ path }) => path), items.map(({ path }) => path));
    assert.equal((await sendInBatches(undo!, route)).counts.create, items.length);
    batchesLeft = 1;
    const part = await sendInBatches({ items }, route);
    assert.match(part.problem!, /^Only the first .* The disk is full/);
    assert.equal(part.undo!.items.length, part.counts.create);
  }
});

Deno.test("TimeLeft: a small first file and a pause give no estimate, and do not spoil the later one", () => {
  const timeLeft = new TimeLeft();
  const bytes = 25_000_000;
  for (let ms = 0; ms <= 30_000; ms += 500) assert.equal(timeLeft.estimate(ms, ms && 5, bytes), undefined);
  const estimates = [1, 2, 3, 4, 5].map((sec) => timeLeft.estimate(30_000 + sec * 1000, sec * 1e6, bytes));
  assert.deepEqual(estimates, [undefined, "23 seconds", "22 seconds", "21 seconds", "20 seconds"]);
});

Deno.test("withoutCommands: the question of a continued backup keeps only its findings", () => {
  const comparison = { lacking: ["a"], differing: [] } as unknown as Parameters<typeof questionText>[2];
  assert.equal(
    withoutCommands(questionText("/docs", "large loss", comparison)),
    "The folder lacks 1 of the backup's files (a). Nothing is recorded until you decide",
  );
});
