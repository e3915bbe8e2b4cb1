/** One file of the machine, by all ways that lead to it: two mounts, a bind, this node imported into itself, another node. */
import assert from "node:assert/strict";
import { IDENTITY_XATTR, isSameFile, parseIdentity, Tree } from "../../9p/mod.ts";
import { serveHere } from "../support/in_process.ts";

/** The qid.path and the identity of a file. */
async function identify(tree: Tree, path: string) {
  await using file = await tree.walk(path);
  const { qid } = await file.getattr();
  assert.equal(qid.path, file.qid.path);
  const identity = parseIdentity(new TextDecoder().decode(await file.getxattr(IDENTITY_XATTR)));
  assert.ok(identity);
  return { qid: qid.path, identity };
}

Deno.test("one file has one qid and one identity, by whatever mount, bind, import or node it is reached", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-same-" });
  try {
    await Deno.mkdir(`${folder}/sub`);
    await Deno.writeTextFile(`${folder}/sub/file`, "one");
    await Deno.link(`${folder}/sub/file`, `${folder}/other`);
    await Deno.writeTextFile(`${folder}/second`, "one");
    const mounts = `mounts:
  - { at: /whole, host: ${folder} }
  - { at: /part, host: ${folder}/sub }
  - { at: /mem, mem: {} }
`;
    await using far = await serveHere({ config: `${mounts}  - { at: /again, host: ${folder} }\n` });
    await using near = await serveHere({ config: `${mounts}  - { at: /bound, bind: /whole/sub }\n` });
    await using tree = await Tree.dial(near.socket);
    await using there = await Tree.dial(far.socket);
    await tree.writeFile("/ctl", `import ${near.socket} /n/self\n`);
    await tree.writeFile("/ctl", `import ${far.socket} /n/far\n`);
    await there.writeFile("/ctl", `import ${near.socket} /n/near\n`);

    const file = await identify(tree, "/whole/sub/file");
    for (
      const path of [
        "/whole/other",
        "/part/file",
        "/bound/file",
        "/n/self/part/file",
        "/n/self/n/self/whole/other",
        "/n/far/part/file",
        "/n/far/again/other",
        "/n/far/n/near/bound/file",
      ]
    ) assert.deepEqual(await identify(tree, path), file, path);

    await tree.writeFile("/mem/file", "one");
    await there.writeFile("/mem/file", "one");
    await tree.writeFile("/data/file", "one");
    const paths = ["/whole/second", "/mem/file", "/n/far/mem/file", "/data/file", "/ctl", "/n/far/ctl", "/"];
    const others = await Promise.all(paths.map((path) => identify(tree, path)));
    for (const [i, { qid, identity }] of others.entries()) {
      for (const other of [file, ...others.slice(0, i)]) {
        assert.notEqual(qid, other.qid, paths[i]);
        assert.equal(isSameFile(identity, other.identity), false, paths[i]);
      }
    }
    assert.deepEqual(await identify(tree, "/n/far/n/near/mem/file"), others[1]);
    // Its contents come from another file, which whoever writes them there must not cut before.
    const computed = await identify(tree, "/x/gzip/data/file");
    assert.equal(isSameFile(computed.identity, others[3].identity), undefined);
    await assert.rejects(async () => {
      await using file = await tree.walk("/mem/file");
      await file.setxattr(IDENTITY_XATTR, new Uint8Array(1));
    });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
