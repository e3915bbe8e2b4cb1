/** Taking a permission away also closes the file's past. */
import assert from "node:assert/strict";
import { ruledNode } from "./ruled_node.ts";

Deno.test("other users need today's permission to read a file in a snapshot", async () => {
  await using node = await ruledNode("mounts: [{ at: /data, volume: data }]");
  const { owner } = node;
  const eve = await node.as("eve");
  const names = ["open", "deleted", "closed", "saved", "moved", "dir/file", "replaced/file"];
  await owner.mkdir("/data/dir", 0o755);
  await owner.mkdir("/data/replaced", 0o755);
  await owner.mkdir("/data/private", 0o700);
  for (const name of names) await owner.writeFile(`/data/${name}`, name, 0o644);
  await owner.writeFile("/ctl", "snapshot create data then\n");
  async function readableBy(tree) {
    const texts = names.map((name) => tree.readText(`/snap/data/then/${name}`).catch(() => []));
    return (await Promise.all(texts)).flat();
  }
  assert.deepEqual(await readableBy(eve), names);

  await owner.remove("/data/deleted");
  await owner.setattr("/data/closed", { mode: 0o600 });
  await owner.remove("/data/saved");
  await owner.writeFile("/data/saved", "as a new file", 0o600);
  await owner.rename("/data/moved", "/data/private/moved");
  await owner.setattr("/data/dir", { mode: 0o700 });
  await owner.remove("/data/replaced/file");
  await owner.remove("/data/replaced");
  await owner.writeFile("/data/replaced", "a file, which nobody may enter", 0o644);
  assert.deepEqual(await readableBy(eve), ["open", "deleted", "replaced/file"]);
  assert.deepEqual(await readableBy(owner), names);
  assert.equal((await owner.stat("/snap/data/then/closed")).mode & 0o777, 0o644);
});
