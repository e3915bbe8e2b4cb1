import assert from "node:assert/strict";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { liveNode } from "../testing/live_node.ts";
import { readOverview } from "./read_overview.ts";
import { serverStates } from "./server_states.ts";

Deno.test("serverStates: only stored files count as state, and documents are in a volume", () =>
  inFolder(async (home) => {
    const states = ["kv/state/kv.db", "docs/state/catalog.db", "clock/state/.lux9-temporary"];
    for (const path of [...states.map((path) => `servers/${path}`), "shop/orders", "empty"]) {
      Deno.mkdirSync(`${home}/${path}`, { recursive: true });
    }
    const found = await serverStates(home, {
      kv: { builtin: "kv" },
      docs: { builtin: "documents" },
      clock: { module: "clock.ts" },
      shop: { module: "shop.ts", grants: { write: ["shop", `${home}/empty`, `${home}/missing`] } },
    });
    assert.deepEqual(found, [
      { name: "kv", hasState: true, writtenPaths: [] },
      { name: "docs", hasState: false, writtenPaths: [] },
      { name: "clock", hasState: false, writtenPaths: [] },
      { name: "shop", hasState: false, writtenPaths: [`${home}/shop`] },
    ]);
  }));

Deno.test("a node's overview names the state of a server that is not running", async () => {
  await using node = await liveNode("servers: {kv: {builtin: kv, lazy: true}}");
  const named = async () => (await readOverview(node.client)).lines.filter(({ data }) => data);
  assert.deepEqual(await named(), []);
  Deno.mkdirSync(`${node.home}/servers/kv/state`, { recursive: true });
  Deno.writeTextFileSync(`${node.home}/servers/kv/state/kv.db`, "");
  assert.deepEqual((await named()).map(({ name, level }) => [name, level]), [["server kv", "ok"]]);
});
