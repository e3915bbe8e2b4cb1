import assert from "node:assert/strict";
import { Errno, type RequestContext, S } from "../../9p/mod.ts";
import { LISTED_MAX, untrusted } from "./untrusted.ts";
import type { Server } from "../../node/service/declaration.ts";

Deno.test("an endless listing ends with an error, and large qids are folded", async () => {
  const entry = { name: "x", qid: { type: 0, version: 0, path: 2n ** 60n }, cookie: 1, mode: S.IFREG };
  const page = new Array(LISTED_MAX / 100).fill(entry);
  const server = untrusted({ list: () => page } as unknown as Server, () => ({ module: "m" }));
  const handle = {};
  const call = {} as RequestContext;
  const list = async (cookie: number) => await server.list!({}, handle, cookie, 10, false, call);
  assert.equal(typeof (await list(0))[0].qid.path, "number");
  for (let i = 1; i < 100; i++) await list(i);
  await assert.rejects(list(100), { errno: Errno.ENOBUFS });
  await list(0);
});
