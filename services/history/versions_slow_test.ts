import assert from "node:assert/strict";
import { order } from "../../faces/client/control/mod.ts";
import { fullHistoryOf } from "../../faces/client/history/mod.ts";
import { liveNode } from "../testing/live_node.ts";

Deno.test("history says when it has too many dropped versions to list", async () => {
  await using node = await liveNode();
  await order(node.client, ["volume", "create", "v"], "/ctl");
  await node.write("/vol/v/a", "kept");
  assert.equal((await fullHistoryOf(node.client, "/vol/v/a")).moreDropped, undefined);
  const paths = Array.from({ length: 1001 }, (_, i) => `/vol/v/a.conflict-01234567-${1e7 + i}`);
  for (const path of paths) await node.write(path, "");
  // Asking ends the record, so that history has the files.
  await fullHistoryOf(node.client, "/vol/v/a");
  for (const path of paths) await node.client.remove(path);
  const { dropped, moreDropped } = await fullHistoryOf(node.client, "/vol/v/a");
  assert.deepEqual([dropped?.length, moreDropped], [1000, true]);
});
