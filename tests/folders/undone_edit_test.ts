/** A save from an editor that has not reloaded its file. A change through the tree stands for one from a peer. */
import assert from "node:assert/strict";
import { order } from "../../faces/client/control/mod.ts";
import { FolderNode, settle } from "./synced_folder.ts";

Deno.test("a save that undoes an incoming edit is reported, and that version outlasts the thinning of history", async () => {
  await using lab = await FolderNode.start();
  const f = await lab.folder({ stale: "list\n", reloaded: "list\n" }).add();
  for (const text of ["list\nbuy milk\n", "list\nbuy milk\nand tea\n"]) {
    for (const name of ["stale", "reloaded"]) await f.put(name, text);
    await settle(f);
  }
  const saved = { stale: "list\ncall mum\n", reloaded: "list\nbuy milk\nand tea\ncall mum\n" };
  for (const [name, text] of Object.entries(saved)) f.write(name, text);
  await f.has(saved);
  assert.deepEqual((await f.status()).undoneEdits?.map(({ path }) => path), ["stale"]);

  await order(
    lab.node.client,
    ["volume", "retention", "data", "everything=0", "hourly=0", "daily=0"],
    "/ctl",
  );
  await order(lab.node.client, ["volume", "gc", "data"], "/ctl");
  assert.deepEqual(await f.history("stale"), [saved.stale, "list\nbuy milk\nand tea\n"]);
  assert.equal((await f.order("confirm")).undoneEdits, undefined);
});
