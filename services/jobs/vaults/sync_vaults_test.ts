import assert from "node:assert/strict";
import { orderFolder } from "../folders/folder_files.ts";
import { backupNode } from "./testing/backup_node.ts";

Deno.test("a file that a receive-only folder keeps from its backup fails the checks, until it is gone", async () => {
  await using node = await backupNode();
  const { top, client } = node;
  node.make({ "inbox/": "" });
  await client.writeFile("/data/letter", new TextEncoder().encode("text"));
  await orderFolder(client, ["add", `${top}/inbox`, "/data", "receive-only"]);
  await node.add("data");
  assert.equal(await node.alarms(), "");

  node.make({ "inbox/reply": "text" });
  assert.match(await node.alarms(), /receive-only folder does not send reply/);
  assert.match((await node.check("data"))[0].problems.join(), /receive-only folder does not send reply/);

  Deno.removeSync(`${top}/inbox/reply`);
  assert.equal(await node.alarms(), "");
  assert.deepEqual((await node.check("data"))[0].problems, []);
});
