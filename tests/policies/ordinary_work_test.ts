// The quick tier's round trip through a policy.
import assert from "node:assert/strict";
import { copy } from "../../faces/client/files/transfer.ts";
import { write } from "../../faces/client/files/write.ts";
import { fill, outcome, ruledNode } from "./ruled_node.ts";

const utf8 = new TextEncoder();

Deno.test("a user's ACL is refused with the errno after which cp and sed set the mode", async () => {
  await using node = await ruledNode();
  await fill(node.owner, "/data/d/");
  const ann = await node.as("ann");
  await fill(ann, "/data/d/f");
  await using file = await ann.walk("/data/d/f");
  assert.equal(await outcome(file.setxattr("system.posix_acl_access", new Uint8Array(28))), "EOPNOTSUPP");
  assert.equal(await outcome(file.setxattr("system.posix_acl_default", null)), "EOPNOTSUPP");
  assert.equal(await outcome(file.setxattr("security.capability", new Uint8Array(20))), "EPERM");
});

Deno.test("a user who may add files but not remove them uploads and copies without leftovers", async () => {
  for (
    const [mode, rule] of [[0o777, { deny: "remove" }], [0o755, { allow: ["create", "write"] }]] as const
  ) {
    await using node = await ruledNode();
    await node.owner.mkdir("/data/d", mode);
    await node.rule({ ...rule, who: "ann", path: "/data/d" });
    const ann = await node.as("ann");
    for (const text of ["one", "two"]) await write(ann, undefined, "/data/d/a", utf8.encode(text), {});
    await copy(ann, undefined, "/data/d/a", "/data/d/b", {});
    assert.equal(await node.text("/data/d/b"), "two");
    assert.equal(
      await outcome(copy(ann, undefined, "/data/d/a", "/data/d/b", { overwrite: true })),
      "EACCES",
    );
    assert.deepEqual((await Array.fromAsync(ann.list("/data/d"), ({ name }) => name)).sort(), ["a", "b"]);

    const part = `/data/d/.lux9-part-${"0".repeat(24)}`;
    assert.equal(await outcome(ann.rename("/data/d/a", part)), "EACCES");
    await fill(node.owner, part);
    assert.equal(await outcome(ann.remove(part)), "EACCES");
  }
});

Deno.test("any uploader can wait until history has the file to be replaced, and learns of no version", async () => {
  await using node = await ruledNode("mounts: [{ at: /data, volume: data }]");
  await fill(node.owner, "/data/f");
  await node.rule({ deny: "read", who: "bob", path: "/data/f" });
  for (const user of ["ann", "bob"]) {
    await using file = await (await node.as(user)).walk("/data/f");
    assert.deepEqual(
      JSON.parse(new TextDecoder().decode(await file.getxattr("lux9.history@0"))).versions,
      [],
    );
    assert.notEqual(await outcome(file.getxattr("lux9.history")), "ok");
  }
});
