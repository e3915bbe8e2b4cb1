/** A server that fails to answer has not answered "no". */
import assert from "node:assert/strict";
import { type FileServer, NineError, type RequestContext, S } from "../9p/mod.ts";
import type { ErrnoName } from "../os/mod.ts";
import { mem } from "../servers/mem/mod.ts";
import { BorrowGate } from "./borrow_gate.ts";
import { otherWaysTo } from "./borrows/extent.ts";
import { Namespace } from "./mod.ts";
import type { Backing } from "./node.ts";
import { storeDraft } from "./operations/held_drafts.ts";

const CALL: RequestContext = {
  user: { name: "owner", groups: new Set(), standing: "owner" },
  signal: new AbortController().signal,
};

function failing(code: ErrnoName): () => Promise<never> {
  return () => Promise.reject(new NineError(code, "The server fails"));
}

/** A namespace with `/store/entry`. Its qids have no versions, like those of kv. */
async function namespaceWith(overrides: Partial<FileServer<object>>): Promise<Namespace> {
  const server = mem() as FileServer<object>;
  await server.make!(await server.attach("", CALL), "entry", { mode: S.IFDIR | 0o755, uid: "owner" }, CALL);
  const qid = (node: object) => ({ ...server.qid(node), version: 0 });
  const namespace = new Namespace({ uid: "owner", gid: "owner" });
  await namespace.mount({ ...server, qid, ...overrides }, "/store", CALL, { label: "store" });
  return namespace;
}

async function entryWithFailingXattrs(code: ErrnoName): Promise<Backing> {
  const namespace = await namespaceWith({ getxattr: failing(code) });
  return await namespace.walkPath("/store/entry", CALL) as Backing;
}

Deno.test("a file that may be a draft is not stored during another's borrow", async () => {
  const gate = new BorrowGate();
  gate.borrows = { wait: () => failing("EBUSY"), opened() {}, describeIn: () => undefined };
  let stores = 0;
  const store = async (code: ErrnoName) =>
    await storeDraft(gate, await entryWithFailingXattrs(code), {}, CALL, () => void stores++);
  await assert.rejects(store("EINTR"), { code: "EBUSY" });
  assert.equal(stores, 0);
  await store("ENODATA");
  assert.equal(stores, 1);
});

Deno.test("a borrow fails if the other ways to its files are unknown", async () => {
  await assert.rejects(otherWaysTo(await entryWithFailingXattrs("EIO"), CALL), { code: "EIO" });
  assert.deepEqual(await otherWaysTo(await entryWithFailingXattrs("EOPNOTSUPP"), CALL), []);
});

Deno.test("a failing member of a union does not uncover the file of a later member", async () => {
  const namespace = await namespaceWith({});
  const broken = { ...mem() as FileServer<object>, walk: failing("EIO") };
  await namespace.mount(broken, "/store", CALL, { label: "broken", order: "before" });
  await assert.rejects(namespace.walkPath("/store/entry", CALL), { code: "EIO" });
});
