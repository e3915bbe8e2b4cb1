import assert from "node:assert/strict";
import { S } from "../../../9p/mod.ts";
import { call, put, walk } from "../testing/fixture.ts";
import { withPair } from "../testing/pair.ts";
import { isWrittenHere } from "./written_here.ts";

Deno.test("isWrittenHere: another replica's link and recipe stay its own, also after a restore", async () => {
  await withPair(() => {}, async ({ a, b, receive }) => {
    for (const [prefix, { server, root }] of Object.entries({ a, b })) {
      await server.make(root, `${prefix}.link`, { mode: S.IFLNK | 0o777, uid: "me", target: "/etc" }, call);
      put(server, root, `${prefix}.fn`, "from: /data/note\n");
    }
    await receive(a, b);
    const names = ["a.link", "a.fn", "b.link", "b.fn"];
    const own = () => names.filter((name) => isWrittenHere(a.store, walk(a.server, a.root, name)));
    assert.deepEqual(own(), ["a.link", "a.fn"]);

    await a.store.snapshot("then", "me");
    for (const name of names) await a.server.remove(walk(a.server, a.root, name), call);
    await a.store.restore("then", [], "before", "me");
    assert.deepEqual(own(), ["a.link", "a.fn"]);
  });
});
