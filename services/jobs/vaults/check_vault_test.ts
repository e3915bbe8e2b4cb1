import assert from "node:assert/strict";
import { orderFolder } from "../folders/folder_files.ts";
import { backupNode } from "./testing/backup_node.ts";

Deno.test("vault check updates the vault first, and fails only for changes that stay out of it", async () => {
  await using node = await backupNode();
  const { top, usb } = node;
  node.make({ "ada/first": "1" });
  await node.add(`${top}/ada`);

  node.make({ "ada/second": "2" });
  Deno.symlinkSync(usb, `${top}/stick`);
  const [{ files, problems, incidents }] = await node.check("ada", `${top}/stick`);
  assert.deepEqual([files, problems, incidents], [2, [], undefined]);

  // The vault can be read, but not locked for writing.
  const lock = `${usb}/${[...Deno.readDirSync(usb)][0].name}/lock`;
  Deno.removeSync(lock);
  Deno.symlinkSync("missing/lock", lock);
  const [unchanged] = await node.check("ada");
  assert.deepEqual(unchanged.problems, []);
  assert.match(unchanged.incidents.join(), /could not be updated/);
  node.make({ "ada/third": "3" });
  const [behind] = await node.check("ada");
  assert.ok(behind.isIntact);
  assert.match(behind.problems.join(), /could not be updated/);

  Deno.removeSync(lock);
  await orderFolder(node.client, ["pause", `${top}/ada`]);
  assert.match((await node.check("ada"))[0].problems.join(), /ada is paused/);
});
