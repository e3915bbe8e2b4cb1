/** `sql` compares and sorts by meaning. The expected rows follow from the order of the lists here, and not from SQLite. */
import { deepEqual, equal, match, notEqual } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { slow } from "../../tests/support/form.ts";
import { readEnvironment } from "../listing/mod.ts";
import { galleryFolder } from "./gallery.ts";
import { runOnV8 } from "./testing/v8_wasi_fixture.ts";

interface Kind {
  /** Three values in rising order. The middle one has two spellings. */
  readonly cells: readonly [low: string, middle: string, sameMiddle: string, high: string];
  /** The middle value in SQL, besides its first spelling in quotes. */
  readonly constants: readonly string[];
}

// deno-fmt-ignore
const KINDS: Readonly<Record<string, Kind>> = {
  "signs": { cells: ["-20", "-3", "−3", "+10"], constants: ["-3"] },
  "decimals": { cells: ["9.75", "10.5", "10.50", "100"], constants: ["10.5"] },
  "exponents": { cells: ["9e-3", "1e3", "1000", "2E10"], constants: ["1000"] },
  "thousands": { cells: ["999.5", "1,200", "1200", "1,000,000"], constants: ["1200"] },
  "decimal commas": { cells: ["9,5", "1.200,5", "1200,50", "10.000"], constants: ["1200.5", "'1200.5'"] },
  "blanks and apostrophes": { cells: ["950", "1 200", "1'200", "10 000"], constants: ["1200"] },
  "dollars": { cells: ["($30.00)", "$9", "$9.00", "$1,000.00"], constants: ["9", "'9'"] },
  "euros": { cells: ["12,50-", "9,50 €", "9,5 €", "1.000,00 €"], constants: ["9.5"] },
  "long ids": {
    cells: ["99", "89014103211118510720", "89014103211118510720", "189014103211118510721"],
    constants: ["89014103211118510720"],
  },
  "neighbouring long ids": {
    cells: ["-89014103211118510721", "89014103211118510720", "89014103211118510720", "89014103211118510721"],
    constants: [],
  },
  "ids of 64 bits": {
    cells: ["9007199254740992", "9007199254740993", "9007199254740993", "9007199254740994"],
    constants: ["9007199254740993"],
  },
  "ISO dates": { cells: ["2024-12-31", "2025-01-15", "2025-01-15", "2025-02-01"], constants: ["'15.01.2025'"] },
  "dates with dots": { cells: ["31.12.2024", "15.01.2025", "15.1.25", "01.02.2025"], constants: ["'2025-01-15'"] },
  "American dates": { cells: ["12/31/2024", "1/15/2025", "01/15/2025", "2/1/2025"], constants: ["date('2025-01-15')"] },
  "names of months": { cells: ["Dec 31, 2024", "15 Jan 2025", "15. Januar 2025", "1-Feb-25"], constants: ["'2025-01-15'"] },
  "midnight": {
    cells: ["1/14/2025 11:00 PM", "1/15/2025 12:00 AM", "1/15/2025", "1/15/2025 1:00 AM"],
    constants: ["'2025-01-15'"],
  },
  "ISO times": {
    cells: ["2025-01-15T09:00:00", "2025-01-15T10:00:00", "2025-01-15T10:00:00", "2025-01-15T11:00:00"],
    constants: ["'2025-01-15 10:00'", "datetime('2025-01-15 10:00')"],
  },
  "fractions of seconds": {
    cells: ["2025-01-15T10:00:00Z", "2025-01-15T10:00:00.5Z", "2025-01-15T10:00:00.500Z", "2025-01-15T10:00:00.51Z"],
    constants: [],
  },
  "ISO zones": {
    cells: ["2025-01-01T08:00:00+09:00", "2025-01-01T00:30:00+01:00", "2024-12-31T23:30:00Z", "2024-12-31T19:00:00-05:00"],
    constants: ["'2024-12-31 23:30:00'"],
  },
  "zones in logs": {
    cells: ["01/Mar/2024:01:00:00 +0200", "Thu, 29 Feb 2024 23:30:00 GMT", "01/Mar/2024:05:00:00 +0530", "29/Feb/2024:16:00:00 -0800"],
    constants: ["'2024-02-29T23:30:00Z'"],
  },
  "times of day": { cells: ["9:05", "1:00 PM", "13:00", "11:30 PM"], constants: ["'13:00:00'"] },
  "durations": { cells: ["9:30", "36:00", "36:00:00", "100:15:00"], constants: ["'36:00:00'"] },
  "durations of days": { cells: ["47:00", "49:00", "49:00:00.0", "1000:00"], constants: [] },
  "negative durations": { cells: ["-10:00:00.5", "-10:00", "-10:00:00", "0:15"], constants: [] },
};

const QUICK_KINDS = ["euros", "long ids", "dates with dots", "ISO zones", "times of day"];

/** The rows are numbered from 1 in the order of `cells`. Row 5 has no value, and C stands for a constant. */
const WITH_CONSTANT: Readonly<Record<string, string>> = {
  "select n from input where v = C order by n": "2 3",
  "select n from input where v <> C order by n": "1 4",
  "select n from input where v > C": "4",
  "select n from input where C > v": "1",
  "select n from input where v between C and C order by n": "2 3",
  "select n from input where v not between C and C order by n": "1 4",
  "select n from input where v in (C, C) order by n": "2 3",
  "select n from (select * from input) where v >= C order by n": "2 3 4",
  "select sum(case when v <= C then n end) from input": "6",
  "select n from input group by n having max(v) > C": "4",
};
const WITHOUT_CONSTANT: Readonly<Record<string, string>> = {
  "select n from input where v is not null order by v, n": "1 2 3 4",
  "select n from input order by v desc, n limit 3": "4 2 3",
  "select n from input where v = (select min(v) from input)": "1",
  "select n from input where v = (select max(v) from input)": "4",
  "select n from input where n < 5 group by n order by max(v), n": "1 2 3 4",
  "select n from input where n < 5 order by coalesce(v, v), n": "1 2 3 4",
  "select count(*) from input where n < 5 group by v order by min(n)": "1 2 1",
  "select count(*) from (select distinct v from input where n < 5)": "3",
  "select count(distinct v) from input where n < 5": "3",
  "select count(*) from (select v from input where n = 2 intersect select v from input where n = 3)": "1",
  "select b.n from input a join input b using (v) where a.n = 2 order by 1": "2 3",
  "select b.n from input a join input b on b.v > a.v where a.n = 2": "4",
  "select rank() over (order by v) from input where n < 5 order by n": "1 2 2 4",
};

const module = await Deno.readFile(join(galleryFolder("sql"), "module.wasm"));

/** The rows of the result without its header, or the error. */
function answer(query: string, csv: string, randomByte?: number): string {
  const { stdout, stderr, exitCode } = runOnV8(
    module,
    [`query=${query}`, "types=true", "tidy=true"],
    Buffer.from(csv),
    { randomByte },
  );
  if (exitCode !== 0) return `fails: ${Buffer.from(stderr)}`;
  return Buffer.from(stdout).toString().trim().split("\n").slice(1).join(" ");
}

function tableOf(cells: readonly string[]): string {
  return ["n,v", ...[3, 0, 4, 2, 1].map((at) => `${at + 1},${cells[at] ? `"${cells[at]}"` : ""}`), ""].join(
    "\n",
  );
}

function mistakes(queries: readonly (readonly [string, string])[], csv: string): string[] {
  return queries.flatMap(([query, expected]) => {
    const came = answer(query, csv);
    return came === expected ? [] : [`${query}: ${came}, not ${expected}`];
  });
}

function withConstant(constant: string): [string, string][] {
  return Object.entries(WITH_CONSTANT).map(([query, rows]) => [query.replaceAll("C", () => constant), rows]);
}

for (const [name, { cells, constants }] of Object.entries(KINDS)) {
  const test = QUICK_KINDS.includes(name) ? Deno.test : slow.test;
  test(`sql compares ${name} by meaning`, () => {
    // A decimal in quotes finds its own spelling, as the version 1.10 must.
    const spelled = name === "decimals" ? [] : [`'${cells[1]}'`];
    const queries = [
      ...[...spelled, ...constants].flatMap(withConstant),
      ...Object.entries(WITHOUT_CONSTANT),
    ];
    deepEqual(mistakes(queries, tableOf(cells)), []);
  });
}

Deno.test("sql takes a placeholder for no value where it would be ranked", () => {
  const rankings = [
    ["select n from input where v > C", "4"],
    ["select n from input where C < v", "4"],
    ["select n from input where v not between C and C order by n", "1 4"],
    ["select n from input order by v desc limit 1", "4"],
    ["select n from input where v = (select max(v) from input)", "4"],
    ["select b.n from input a join input b on b.v > a.v where a.n = 2", "4"],
  ];
  for (const name of ["signs", "dollars", "ISO dates", "dates with dots"]) {
    const { cells, constants } = KINDS[name];
    const queries = rankings.map(([query, rows]) => [query.replaceAll("C", constants[0]), rows] as const);
    deepEqual(mistakes(queries, tableOf([...cells, "n/a"])), [], name);
  }
});

Deno.test("sql compares booleans in any letter case", () => {
  const queries = ["true", "1", "'true'", "'TRUE'"].flatMap((constant) => [
    [`select n from input where v = ${constant} order by n`, "2 3 4"] as const,
    [`select sum(v) from input where v in (${constant})`, "3"] as const,
  ]);
  deepEqual(mistakes(queries, tableOf(["FALSE", "true", "TRUE", "True"])), []);
});

slow.test("sql compares a copy in another table by meaning", () => {
  const copies = [
    "create table t as select * from input",
    "create table t(n, v text); insert into t select n, v from input",
    "create table t as select n, v from input; update t set n = n, v = v",
  ];
  // A copy has no order of its own, so a query must name the column where it is compared.
  const namesColumn = (query: string) => !query.includes("using");
  for (const name of ["times of day", "dates with dots", "ISO zones", "durations", "long ids"]) {
    const { cells, constants } = KINDS[name];
    const queries = [
      ...withConstant(constants[0]),
      ...Object.entries(WITHOUT_CONSTANT).filter(([query]) => namesColumn(query)),
      ["select * from input order by 2 desc limit 1", `4,${cells[3].replace(/.* .*/, '"$&"')}`],
    ];
    const onCopies = copies.flatMap((copy) =>
      queries.map(([query, rows]) => [`${copy}; ${query.replaceAll("input", "t")}`, rows] as const)
    );
    const summary = "create table t as select n, max(v) as last from input where n < 5 group by n";
    onCopies.push([`${summary}; select n from t order by last, n`, "1 2 3 4"]);
    deepEqual(mistakes(onCopies, tableOf(cells)), [], name);
  }
});

slow.test("sql ranks times with the name of a zone rightly, or not at all", () => {
  const csv = "v\n10/1/2025 9:00 EST\n2/15/2025 9:00 EST\n";
  match(answer("select max(v) from input", csv), /^fails: .* a zone's name is not read/);
  match(answer("select v from input order by v", "v\n9:00 AM CET\n1:00 PM CET\n"), /^fails: /);
  equal(answer("select count(distinct v) from input", csv), "2");
  equal(
    answer("select max(unixepoch(replace(v, 'EST', '-05:00'))) from input", csv.replace("10/1", "10/13")),
    String(Date.parse("2025-10-13T09:00-05:00") / 1000),
  );
  equal(
    answer("select max(v) from input", "v\n2025-10-01 09:00 EDT\n2025-02-15 09:00 EST\n"),
    '"2025-10-01 09:00 EDT"',
  );
});

slow.test("sql's random values follow from the sandbox's random bytes", () => {
  for (const query of ["select random()", "select hex(randomblob(8))"]) {
    equal(answer(query, "a\n1\n", 1), answer(query, "a\n1\n", 1));
    notEqual(answer(query, "a\n1\n", 1), answer(query, "a\n1\n", 2));
  }
});

slow.test("so do those of a view that sqlite shows", async () => {
  const path = await Deno.makeTempFile();
  try {
    const database = new DatabaseSync(path);
    database.exec("create view v as select random(), randomblob(8)");
    database.close();
    const input = await Deno.readFile(path);
    const sqlite = await Deno.readFile(join(galleryFolder("sqlite"), "module.wasm"));
    const env = readEnvironment({ path: "v.csv", key: "v" });
    const view = (randomByte: number) =>
      `${Buffer.from(runOnV8(sqlite, [], input, { env, randomByte }).stdout)}`;
    equal(view(1), view(1));
    notEqual(view(1), view(2));
  } finally {
    await Deno.remove(path);
  }
});

slow.test("sql compares nested strings and renamed columns by meaning", () => {
  const sources = [
    "select n, at ->> 'v' as w from input",
    "select n, json_extract(at, '$.list[0]') as w from input",
    "select n, one.value as w from input, json_each(at, '$.list') one",
  ];
  for (const name of ["euros", "times of day", "dates with dots", "ISO zones", "durations", "long ids"]) {
    const { cells, constants } = KINDS[name];
    const json = JSON.stringify(cells.map((v, i) => ({ n: i + 1, v, at: { v, list: [v] } })));
    const tables = [...sources.map((source) => `t as (${source})`), "t(n, w) as (select n, v from input)"];
    const queries = tables.flatMap((table) => [
      [`with ${table} select n from t order by w desc, n`, "4 2 3 1"] as const,
      [`with ${table} select n from t where w > ${constants[0]}`, "4"] as const,
      [`with ${table} select n from t where w = (select min(w) from t)`, "1"] as const,
    ]);
    deepEqual(mistakes(queries, json), [], name);
  }
});
