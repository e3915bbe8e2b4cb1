import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { type Cursor, SearchIndex, State } from "./search_index.ts";
import { excerptOf, parseTerms } from "./terms.ts";

const TEXTS = {
  "/d/TaxReturn2024.txt": "nothing due",
  "/d/a.txt": "See plan.md, NOT the old plan.\nThe CAFÉ opens at nine",
  "/d/b.txt": "md plan invoices 東京都に住む ПРИВЕТ",
  "/d/\udcf6.txt": "undecodable",
  [`/d/${String.fromCharCode(0xdcf7)}.txt`]: "undecodable",
  "/d0/c.txt": "invoices",
};

Deno.test("queries find words, phrases, prefixes and parts of names, and no query is a syntax error", () => {
  const index = new SearchIndex(":memory:");
  for (const [path, text] of Object.entries(TEXTS)) index.add(path, "", State.DONE, text);
  function found(words: string): string {
    const paths = new Set<string>();
    let cursor: Cursor | undefined;
    do {
      const { rows, next } = index.candidates(parseTerms(words), ["/d"], cursor);
      for (const { path } of rows) paths.add(path.slice(3, -4));
      cursor = next;
    } while (cursor);
    return [...paths].sort().join();
  }
  const expected = {
    "plan.md": "a",
    "plan md": "a,b",
    '"md plan"': "b",
    "NOT cafe": "a",
    "cafe\u0301": "a",
    "invoice": "",
    "invoice*": "b",
    "京都": "b",
    "都京": "",
    "привет": "b",
    "xretur": "TaxReturn2024",
    "tax due": "TaxReturn2024",
    "undecodable": "\udcf6,\udcf7",
    'name:plan (^ "OR \0 -x': "",
  };
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((words) => [words, found(words)])), expected);
  assert.throws(() => parseTerms('* "" -'), /letter or a digit/);
  assert.throws(() => parseTerms("a ".repeat(17)), /the limit is 16/);
});

Deno.test("candidates go on past a ranked group, to the last match", () => {
  const index = new SearchIndex(":memory:");
  for (let i = 0; i < 2100; i++) index.add(`/d/${i}`, "", State.DONE, "same");
  const paths = new Set<string>();
  let cursor: Cursor | undefined;
  do {
    const { rows, next } = index.candidates(parseTerms("same"), ["/"], cursor);
    for (const { path } of rows) paths.add(path);
    cursor = next;
  } while (cursor);
  assert.equal(paths.size, 2100);
});

Deno.test("an excerpt is one line from where most terms meet, with its matches marked", () => {
  function shown(text: string, words: string): string {
    const { excerpt, marks } = excerptOf(text, parseTerms(words));
    return marks.reduceRight(
      (all, [from, to]) => `${all.slice(0, from)}[${all.slice(from, to)}]${all.slice(to)}`,
      excerpt,
    );
  }
  assert.equal(
    shown(`rent ${"and ".repeat(99)}\nİ current Rent\x1b\n of the Café`, "rent cafe"),
    "İ current [Rent] of the [Café]",
  );
  assert.equal(shown("a plan, then plan.md", "plan.md"), "a plan, then [plan.md]");
  assert.equal(shown("two invoices", "invo*"), "two [invoices]");
  assert.equal(shown("東京都に住む", "京都"), "東[京都]に住む");
  assert.match(shown(`${"before ".repeat(99)}x ${"after ".repeat(99)}`, "x"), /^…(before )+\[x\]( after)+…$/);
  assert.equal(shown("other", "x"), "");
});

Deno.test("words are found and marked as they are read", () => {
  const index = new SearchIndex(":memory:");
  index.add(
    "/a",
    "",
    State.DONE,
    "the termi-\r\n  nation of a well-\nknown o\ufb03ce, guar\u00adantee, ten\u00ad\nant, ＰＤＦ, cœur, Lux™",
  );
  for (
    const words of [
      '"the termination of"',
      ..."well-known known office o\ufb03ce guarantee tenant pdf coeur cœur lux".split(" "),
    ]
  ) {
    const terms = parseTerms(words);
    assert.equal(index.candidates(terms, ["/"], { table: "words", below: 2 }).rows.length, 1, words);
    assert.equal(excerptOf(index.text(1), terms).marks.length, 1, words);
  }
});

Deno.test("strokes, ß and colour codes do not hide a word", () => {
  const pairs = [
    ["Łódź", "lodz"],
    ["København", "kobenhavn"],
    ["Đường", "duong"],
    ["ışık", "IŞIK"],
    ["Straße", "STRASSE"],
    ["\x1b[1;31m\x1b[Kerror\x1b[0m", "error"],
  ];
  for (const pair of pairs) {
    for (const text of pair) {
      const index = new SearchIndex(":memory:");
      index.add("/a", "", State.DONE, text);
      index.add(`/${text}`, "", State.DONE);
      for (const terms of pair.map(parseTerms)) {
        assert.equal(index.candidates(terms, ["/"], { table: "words", below: 3 }).rows.length, 2, text);
        assert.equal(excerptOf(index.text(1), terms).marks.length, 1, text);
      }
    }
  }
});

Deno.test("an index of format 1 opens empty, so that its files are read again", () => {
  const folder = Deno.makeTempDirSync();
  try {
    const old = new DatabaseSync(`${folder}/db`);
    for (const table of ["files", "texts", "names", "words"]) old.exec(`CREATE TABLE ${table} AS SELECT 1`);
    old.exec("PRAGMA user_version = 1");
    old.close();
    assert.equal(new SearchIndex(`${folder}/db`).counts().names, 0);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
});

Deno.test("an index of format 2 has its files read again, and keeps the texts of evicted ones", () => {
  using held = new DisposableStack();
  const folder = held.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const stamp = "7 1 6 100.0";
  const old = new SearchIndex(`${folder}/old`);
  old.add("/a.txt", stamp, State.DONE, "Straße");
  old.commit();
  // An index stays locked as long as its Worker lives.
  for (const end of ["", "-wal"]) Deno.copyFileSync(`${folder}/old${end}`, `${folder}/db${end}`);
  const db = new DatabaseSync(`${folder}/db`);
  db.exec("PRAGMA user_version = 2");
  db.close();
  const index = new SearchIndex(`${folder}/db`);
  assert.equal(index.textLike(stamp)?.text, "Straße");
  assert.notEqual(index.get("/a.txt")!.stamp, stamp);
});
