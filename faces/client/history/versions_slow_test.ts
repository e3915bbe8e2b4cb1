import assert from "node:assert/strict";
import { liveNode } from "../../../services/testing/live_node.ts";
import { versionPath, versionsOf } from "./versions.ts";

Deno.test("history says that there is more where over 1,000 files have had a path", async () => {
  await using node = await liveNode();
  const { client } = node;
  await node.write("/data/file", "first");
  const { versions: [first], more } = await versionsOf(client, "/data/file");
  assert.equal(more, false);
  for (let i = 0; i < 1000; i++) {
    await node.write("/data/new", `${i}`);
    await client.rename("/data/new", "/data/file");
    // This waits for the index, so that each save is a state of its own.
    await client.stat("/snap/data/@1.1").catch(() => undefined);
  }
  assert.equal((await versionsOf(client, "/data/file")).more, true);
  await assert.rejects(versionPath(client, `/data/file@${first.version}`), /replaced or renamed too often/);
});
