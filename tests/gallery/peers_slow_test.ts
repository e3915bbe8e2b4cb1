/** The gallery against sqlite3, zstd, openpyxl and Pillow, on files that they and LibreOffice made. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { type Ability, skipUnless, WASMTIME } from "../support/skip.ts";
import {
  type GalleryNode,
  galleryNode,
  installed,
  OPENPYXL,
  output,
  PILLOW,
  reference,
  Refusal,
} from "./gallery_node.ts";

const SQLITE3 = installed("sqlite3", "sqlite3", "--version");
const ZSTD = installed("zstd", "zstd", "--version");
const LIBREOFFICE = installed("libreoffice-calc", "localc", "--version");

const SHOP = `
  create table orders(id integer primary key, "who, when" text, price real, note, total as (price * 2));
  insert into orders values (1, 'Ada', 12.5, null), (2, 'Köln "Süd"', 1e21, ''), (-3, 'a' || char(10) || 'b', 3, '=1+1');
  create table "a/b"(k primary key, v) without rowid;
  insert into "a/b" select 'key ' || value, value / 4.0 from generate_series(1, 5000);
  create view big as select id, price from orders where price > 10 order by price desc;
  create virtual table search using fts5(body);
  insert into search values ('hello world');`;

Deno.test("the gallery gives what other programs give", async (t) => {
  if (!skipUnless(t.name, WASMTIME)) return;
  await using node = await galleryNode();
  const step = async (
    name: string,
    needs: readonly Ability[],
    body: (node: GalleryNode) => Promise<void>,
  ) => {
    if (needs.every((need) => skipUnless(name, need))) await t.step(name, () => body(node));
  };
  await step("sqlite: the bytes of sqlite3 -csv -header", [SQLITE3], tables);
  await step("sqlite: the values that Python stored", [OPENPYXL], pythonValues);
  await step("sqlite: the last commit of a database that is being written", [], writtenDatabases);
  await step("sql: a join of a recipe's CSV and JSON, and a template over it", [], recipes);
  await step("xlsx: workbooks of openpyxl", [OPENPYXL], workbooks);
  await step("xlsx: workbooks of LibreOffice", [OPENPYXL, LIBREOFFICE], savedWorkbooks);
  await step("thumbnail: Pillow's, in every format and orientation", [PILLOW], thumbnails);
  await step("zstd and unzstd: the zstd command reads and writes the same", [ZSTD], compressed);
});

function answer<T>(came: T | Refusal): T {
  if (came instanceof Refusal) assert.fail(came.message);
  return came;
}

async function text(node: GalleryNode, path: string): Promise<string> {
  return new TextDecoder().decode(answer(await node.read(path)));
}

async function tables(node: GalleryNode): Promise<void> {
  const settings = [
    "page_size = 512",
    "page_size = 65536",
    "encoding = 'UTF-16be'",
    "auto_vacuum = full",
    "journal_mode = wal",
  ];
  for (const [i, setting] of settings.entries()) {
    const file = join(node.folder, `shop${i}.db`);
    await output("sqlite3", file, `pragma ${setting}; ${SHOP}`);
    for (const table of ["orders", "a/b", "big", "search"]) {
      assert.equal(
        await text(node, `/x/sqlite/data/shop${i}.db/${table.replace("/", "%2F")}.csv`),
        await output("sqlite3", "-csv", "-header", file, `select * from "${table}"`),
      );
    }
  }
}

async function pythonValues(node: GalleryNode): Promise<void> {
  const file = join(node.folder, "python.db");
  await reference("make_database", file);
  assert.ok(await reference("compare_table", file, await text(node, "/x/sqlite/data/python.db/t.csv")));
}

async function writtenDatabases(node: GalleryNode): Promise<void> {
  for (const mode of ["wal", "delete", "persist"]) {
    const file = join(node.folder, `${mode}.db`);
    using database = new DatabaseSync(file);
    const values = async () =>
      new Set((await text(node, `/x/sqlite/data/${mode}.db/t.csv`)).match(/^\w+(?=,)/gm));
    // With so small a cache, an open transaction writes its pages to the files.
    database.exec(`pragma journal_mode = ${mode}; pragma cache_size = 2; create table t(state, filler);
      with recursive n(i) as (select 1 union all select i + 1 from n where i < 500)
      insert into t select 'old', printf('%500d', i) from n`);
    assert.deepEqual(await values(), new Set(["state", "old"]), mode);
    database.exec("pragma shrink_memory; begin; update t set state = 'new'");
    const written = await Deno.readFile(mode === "wal" ? `${file}-wal` : file);
    assert.ok(new TextDecoder().decode(written).includes("new"));
    assert.deepEqual(await values(), new Set(["state", "old"]), mode);
    database.exec("commit");
    assert.deepEqual(await values(), new Set(["state", "new"]), mode);
  }
}

async function recipes(node: GalleryNode): Promise<void> {
  const files = {
    "orders.csv": "id;customer;total\n1;7;2,5\n2;7;4\n",
    "customers.json": '[{"id": 7, "name": "A & B"}]',
    "totals.fn": `from: [orders.csv, customers.json]
pipe: [{name: sql, with: {query: "select name, sum(total) as total from input1 o join input2 c on c.id = customer"}}]`,
    "page.j2": "{% for row in data %}<p>{{ row.name }}: {{ row.total }}{% endfor %}\n",
    "page.fn": "from: [page.j2, totals]\npipe: template",
  };
  for (const [name, content] of Object.entries(files)) {
    await Deno.writeTextFile(join(node.folder, name), content);
  }
  assert.equal(await text(node, "/data/page"), "<p>A &amp; B: 6.5\n");
}

async function assertLikeOpenpyxl(
  node: GalleryNode,
  name: string,
  stage = "xlsx",
): Promise<Record<string, string>> {
  const members = answer(await node.members(`/x/${stage}/data/${name}`));
  assert.deepEqual(await reference("compare_workbooks", [[join(node.folder, name), members]]), [null]);
  return members;
}

async function workbooks(node: GalleryNode): Promise<void> {
  for (const epoch of [1900, 1904]) {
    await reference("make_workbook", join(node.folder, `${epoch}.xlsx`), epoch === 1904);
    await assertLikeOpenpyxl(node, `${epoch}.xlsx`, "xlsx:stored=true");
  }
}

async function savedWorkbooks(node: GalleryNode): Promise<void> {
  const file = join(node.folder, "book.xlsx");
  await reference("make_workbook", file, false);
  const profile = `-env:UserInstallation=file://${node.folder}/profile`;
  await output(
    "localc",
    profile,
    "--headless",
    "--convert-to",
    "xlsx",
    "--outdir",
    join(node.folder, "saved"),
    file,
  );
  const members = await assertLikeOpenpyxl(node, "saved/book.xlsx");
  assert.match(members["Values & more.csv"], /^-2,plain!,#DIV\/0!,/m);
}

async function thumbnails(node: GalleryNode): Promise<void> {
  const pairs = [];
  for (const name of await reference<string[]>("make_pictures", node.folder)) {
    pairs.push([join(node.folder, name), answer(await node.read(`/x/thumbnail:48/data/${name}`)).toBase64()]);
  }
  assert.deepEqual(await reference("compare_thumbnails", pairs, 48), pairs.map(() => null));
}

async function compressed(node: GalleryNode): Promise<void> {
  const lines = Array.from({ length: 60_000 }, (_, i) => `${Math.imul(i, 2654435761)} ${i % 97}\n`).join("");
  const plain = join(node.folder, "plain");
  await Deno.writeTextFile(plain, lines);
  for (const option of ["-1", "-12", "--fast=5", "--long=27", "--no-check"]) {
    await output("zstd", "-qf", option, plain);
    assert.ok(await text(node, "/x/unzstd/data/plain.zst") === lines, option);
  }
  for (const level of [1, 3, 19]) {
    await Deno.writeFile(`${plain}.zst`, answer(await node.read(`/x/zstd:${level}/data/plain`)));
    assert.ok(await output("zstd", "-dc", `${plain}.zst`) === lines, `level ${level}`);
  }
}
