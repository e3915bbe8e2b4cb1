/** The one test of a whole synced folder among the light tests. Keep it short. */
// The quick tier's round trip through a synced folder.
import assert from "node:assert/strict";
import { FolderNode, settle } from "./synced_folder.ts";

Deno.test("files, edits, renames and deletions go from one folder through a volume to another, and back", async () => {
  await using node = await FolderNode.start();
  const files = { edited: "first", removed: "old", "dir/moved": "0123456789".repeat(20_000), empty: "" };
  const here = await node.folder(files).add();
  const there = await node.folder({}, here.path).add();
  await there.has(files);

  there.write("edited", "second");
  Deno.removeSync(there.at("removed"));
  Deno.renameSync(there.at("dir/moved"), there.at("moved"));
  await settle(there, here);
  await here.has({ edited: "second", moved: files["dir/moved"], empty: "" });
  assert.ok((await here.history("edited")).includes("first"));
});
