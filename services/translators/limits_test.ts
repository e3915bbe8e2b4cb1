import assert from "node:assert/strict";
import { call } from "../../servers/volume/testing/fixture.ts";
import { liveNode } from "../testing/live_node.ts";
import { InputWatches } from "./input_watches.ts";

Deno.test("more recipes than are checked for hidden outputs are reported", async () => {
  await using node = await liveNode();
  for (let i = 0; i < 200; i++) await node.write(`/data/${i}.fn`, "");
  assert.doesNotMatch(await node.read("/log/errors"), /More than 200/);
  await node.write("/data/last.fn", "");
  assert.match(await node.read("/log/errors"), /More than 200 /);
});

Deno.test("giving up the watch of a host folder is reported, once", async () => {
  // Only the folders below /a are a host's.
  const namespace = {
    events: { listenForCache: () => () => {} },
    walkPath: (path: string) => path,
    server: {
      qid: (path: string) => ({ path }),
      getxattr: (path: string) => path.startsWith("/a/") ? [1] : [],
    },
  } as never;
  const reports: string[] = [];
  const mounted = { namespace, call, onLimit: (text: string) => reports.push(text) };
  using watches = new InputWatches(mounted, () => {});
  for (let i = 0; i < 502; i++) await watches.add(`/data/${i}/input`);
  for (let i = 0; i < 502; i++) {
    if (i === 500) assert.equal(reports.length, 0);
    await watches.add(`/a/${i}/input`);
  }
  assert.equal(reports.length, 1);
  assert.match(reports[0], /more than 500 folders/);
});
