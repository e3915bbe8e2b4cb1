import assert from "node:assert/strict";
import { folders } from "../../../9p/client/copy/testing/folders.ts";
import { served } from "../../../9p/client/testing/served.ts";
import { type FileServer, Tree } from "../../../9p/mod.ts";
import { ACCESS_ACL } from "../../../lib/rights/mod.ts";
import { write } from "./write.ts";

/** `u::rw- u:2003:--- g::rw- m::rw- o::rw-`, as Linux stores it. */
const ACL = Uint8Array.fromHex(
  "02000000 01000600ffffffff 02000000d3070000 04000600ffffffff 10000600ffffffff 20000600ffffffff"
    .replaceAll(" ", ""),
);

Deno.test("a file keeps its ACL when a user who may not set one replaces it", async () => {
  await using both = await folders();
  await Deno.chmod(`${both.folder}/sub`, 0o777);
  await Deno.writeTextFile(`${both.folder}/sub/file`, "old");
  const server = both.ns.server as FileServer;
  const user = { name: `uid:${Deno.uid()}`, groups: new Set([`gid:${Deno.gid()}`]) };
  await using forOwner = await served(server, {}, () => ({ ...user, standing: "owner" }));
  await using forGuest = await served(server, {}, () => ({ ...user, standing: "claimed" }));
  await using owner = await Tree.dial(forOwner.address);
  await using guest = await Tree.dial(forGuest.address);
  await using before = await owner.walk("/sub/file");
  await before.setxattr(ACCESS_ACL, ACL);

  await write(guest, undefined, "/sub/file", new TextEncoder().encode("new"), {});
  assert.equal(both.text("sub/file"), "new");
  await using after = await owner.walk("/sub/file");
  assert.deepEqual(await after.getxattr(ACCESS_ACL), ACL);
});
