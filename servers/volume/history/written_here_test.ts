import assert from "node:assert/strict";
import { O, S } from "../../../9p/mod.ts";
import { call, put, walk } from "../testing/fixture.ts";
import { type Side, withPair } from "../testing/pair.ts";
import { authorshipOf } from "./written_here.ts";

Deno.test("authorshipOf: another replica's link and recipe stay its own, also after a restore", async () => {
  await withPair(() => {}, async ({ a, b, receive }) => {
    for (const [prefix, { server, root }] of Object.entries({ a, b })) {
      await server.make(
        root,
        `${prefix}.link`,
        { mode: S.IFLNK | 0o777, uid: "me", target: `/${prefix}` },
        call,
      );
      put(server, root, `${prefix}.fn`, `from: /data/${prefix}\n`);
    }
    await receive(a, b);
    const names = ["a.link", "a.fn", "b.link", "b.fn"];
    const own = () => names.filter((name) => authorshipOf(a.store, walk(a.server, a.root, name)) === "own");
    assert.deepEqual(own(), ["a.link", "a.fn"]);

    await a.store.snapshot("then", "me");
    for (const name of names) await a.server.remove(walk(a.server, a.root, name), call);
    await a.store.restore("then", [], "before", "me");
    assert.deepEqual(own(), ["a.link", "a.fn"]);
  });
});

Deno.test("authorshipOf: a peer's write through an export is not this replica's", async () => {
  await withPair(() => {}, async ({ a }) => {
    const peer = { ...call, user: { ...call.user, name: "node:beta" } };
    const what = { mode: S.IFREG | 0o644, uid: peer.user.name };
    const { node, handle } = await a.server.create(a.root, "theirs.fn", what, O.WRONLY, peer);
    await a.server.write(node, handle, 0, new TextEncoder().encode("from: /data/a\n"), peer);
    await a.server.close(node, handle, peer);
    await a.store.snapshot("settled", "me");
    put(a.server, a.root, "copy.fn", "from: /data/a\n");
    await a.store.snapshot("copied", "me");
    assert.equal(authorshipOf(a.store, node), undefined);
    assert.equal(authorshipOf(a.store, walk(a.server, a.root, "copy.fn")), "copy");
  });
});

Deno.test("authorshipOf: a text belongs to the replica that had it first, also after it is deleted", async () => {
  await withPair(() => {}, async ({ a, b, receive }) => {
    const write = async ({ server, root }: Side, name: string, path: string) => {
      await server.make(root, `${name}.link`, { mode: S.IFLNK | 0o777, uid: "me", target: path }, call);
      put(server, root, `${name}.fn`, `from: ${path}\n`);
    };
    await write(a, "mine", "/data/mine");
    await write(b, "theirs", "/data/theirs");
    await write(b, "deleted", "/data/deleted");
    await receive(a, b);
    await receive(b, a);
    await write(b, "returned", "/data/mine");
    for (const name of ["deleted.link", "deleted.fn"]) {
      await b.server.remove(walk(b.server, b.root, name), call);
    }
    await receive(a, b);
    for (const name of ["mine", "theirs", "deleted"]) await write(a, `${name}2`, `/data/${name}`);
    await receive(b, a);

    const expected = { mine: "own", mine2: "own", returned: undefined, theirs2: "copy", deleted2: "copy" };
    for (const [name, authorship] of Object.entries(expected)) {
      for (const file of [`${name}.link`, `${name}.fn`]) {
        assert.equal(authorshipOf(a.store, walk(a.server, a.root, file)), authorship, file);
      }
    }
  });
});
