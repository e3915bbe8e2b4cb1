import assert from "node:assert/strict";
import {
  type CopySide,
  Errno,
  type FileServer,
  moveTree,
  type RequestContext,
  S,
  serverSide,
} from "../9p/mod.ts";
import { mem } from "../servers/mem/mod.ts";
import { Namespace } from "./mod.ts";

const { signal } = new AbortController();
const OWNER: RequestContext = {
  user: { name: "owner", groups: new Set(["owner"]), standing: "owner" },
  signal,
};
const ALICE: RequestContext = {
  user: { name: "alice", groups: new Set(["alice"]), standing: "claimed" },
  signal,
};

/** /u of /a/first with the file `old`, and then `second`, which takes new names and has the file `new`. */
async function union(second: string, by: RequestContext = OWNER, firstMode = 0o755): Promise<CopySide> {
  const ns = new Namespace({ uid: "owner", gid: "owner" });
  const side = serverSide(ns.server as FileServer<object>, OWNER);
  for (const label of ["/a", "/b", "/c"]) {
    await ns.mount(mem({ mode: 0o777 }) as FileServer<object>, label, OWNER, { label });
  }
  await side.make("/a/first", { mode: S.IFDIR | firstMode });
  await ns.bind("/a/first", "/u", OWNER, { label: "first" });
  await ns.bind(second, "/u", OWNER, { label: "second", order: "after", create: true });
  await using _old = await side.create("/a/first/old", 0o644);
  await using _new = await side.create("/u/new", 0o644);
  await using _other = await side.create("/c/other", 0o644);
  return serverSide(ns.server as FileServer<object>, by);
}

Deno.test("a rename in a union replaces the file that an earlier member shows", async () => {
  const side = await union("/a");
  const { id } = (await side.stat("/u/new"))!;
  await side.rename("/u/new", "/u/old");
  assert.equal((await side.stat("/u/old"))?.id, id);
  assert.equal(await side.stat("/a/old"), undefined);
});

Deno.test("a union refuses a name that an earlier member would hide", async () => {
  const side = await union("/b");
  await assert.rejects(side.rename("/u/new", "/u/old"), { errno: Errno.EXDEV });
  await assert.rejects(side.create("/u/old", 0o644), { errno: Errno.EEXIST });
  await assert.rejects(side.make("/u/old", { mode: S.IFDIR | 0o755 }), { errno: Errno.EEXIST });
  await assert.rejects(side.link("/u/new", "/u/old"), { errno: Errno.EEXIST });
  await assert.rejects(moveTree({ side, path: "/u/new" }, { side, path: "/u/old" }));
  assert.deepEqual((await Array.fromAsync(side.entries("/b"))).map(({ name }) => name), ["new"]);
});

Deno.test("a rename in a union needs the earlier member's permission, unless that member is closed", async () => {
  await assert.rejects((await union("/a", ALICE)).rename("/u/new", "/u/old"), { errno: Errno.EACCES });
  const side = await union("/a", ALICE, 0o700);
  await side.rename("/u/new", "/u/old");
  assert.ok(await side.stat("/a/old"));
});

Deno.test("a rename onto a name that two members have does not tell mv to remove it and copy", async () => {
  const side = await union("/b");
  await using _hidden = await side.create("/b/old", 0o644);
  await using _outside = await side.create("/a/outside", 0o644);
  await assert.rejects(side.rename("/u/new", "/u/old"), { errno: Errno.EPERM });
  await assert.rejects(side.rename("/c/other", "/u/old"), { errno: Errno.EPERM });
  await assert.rejects(side.rename("/c/other", "/u/new"), { errno: Errno.EXDEV });
  await side.rename("/a/outside", "/u/old");
});
