import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { text } from "../support/read_tree.ts";
import { computingNode, whyNot } from "./computing_node.ts";

const ROWS = 3000;

interopTest("json lists a large document one level at a time", whyNot(), async () => {
  await using computing = await computingNode([], { data: "volume" });
  const { tree } = computing;
  // Listed whole, the rows would be more members than a tree may have.
  const rows = Array.from({ length: ROWS }, (_, id) => ({ id, "a/b": { list: Array(700).fill(0) } }));
  await tree.writeFile("/data/big.json", JSON.stringify({ title: "all", page: { rows }, none: [] }));
  const top = "/x/json/data/big.json";
  const names = async (path: string) =>
    (await Array.fromAsync(tree.list(top + path))).map(({ name }) => name);

  assert.equal(await text(tree, `${top}/page/rows/2999/id`), "2999\n");
  assert.deepEqual(await names(""), ["title", "page", "none"]);
  assert.deepEqual(await names("/none"), []);
  assert.equal((await names("/page/rows")).length, ROWS);
  assert.deepEqual(await names("/page/rows/7"), ["id", "a%2Fb"]);
  assert.equal((await tree.stat(`${top}/page/rows/7/a%2Fb/list/699`)).size, 2);
  await assert.rejects(tree.stat(`${top}/page/rows/7/title`), { code: "ENOENT" });

  await tree.writeFile("/data/ids.fn", "from: /x/json/data/big.json/page/rows/1?/id\npipe: head:3");
  assert.equal(await text(tree, "/data/ids"), "10\n11\n12\n");

  await using held = await tree.walk(`${top}/page/rows/9`);
  await tree.writeFile(`${top}/page/rows/8/id`, '"a longer value"');
  rows[8].id = "a longer value" as never;
  assert.deepEqual(JSON.parse(await text(tree, "/data/big.json")).page.rows, rows);
  await using id = await held.walk(["id"]);
  await id.open(0);
  assert.equal(new TextDecoder().decode(await id.readBytes(0, 100)), "9\n");
});
