import assert from "node:assert/strict";
import { mem } from "../../../servers/mem/mod.ts";
import {
  directSession,
  Engine,
  type ErrorReport,
  type FileServer,
  type LockRequest,
  O,
  Principals,
  Qt,
  type RequestContext,
  S,
  type User,
} from "../../mod.ts";

const user: User = { name: "me", groups: new Set(["us"]), standing: "owner" };
const call: RequestContext = { user: { ...user, name: "ignored" }, signal: new AbortController().signal };
const WRITE: LockRequest = { type: "write", start: 0, length: 0, procId: 0, clientId: "" };

/** Two sessions on a tree in memory with the file `f`. `holds` is how many nodes the tree is asked to hold. */
async function two(changed: Partial<FileServer<object>> = {}) {
  const tree = mem({ uid: "me", gid: "us" }) as FileServer<object>;
  const state = { holds: 0, errors: [] as ErrorReport[] };
  const engine = new Engine(
    {
      ...tree,
      hold: (node: object) => (state.holds++, tree.hold?.(node)),
      drop: (node: object) => (state.holds--, tree.drop?.(node)),
      ...changed,
    },
    { principals: new Principals(), onError: (report) => state.errors.push(report) },
  );
  const sessions = [directSession(engine, user), directSession(engine, user)];
  const [a, b] = sessions.map(({ server }) => server as Required<FileServer<object>>);
  const root = await a.attach("", call);
  const file = await a.make(root, "f", { mode: S.IFREG | 0o644, uid: "ignored" }, call);
  return { sessions, a, b, root, file, state };
}

Deno.test("directSession: acts as its user, and reports failures with their paths", async () => {
  const { a, root, file, state } = await two();
  assert.equal((await a.getattr(file, undefined, call)).uid, "me");
  await assert.rejects(a.walk(root, "absent", call) as Promise<object>, { code: "ENOENT" });
  await assert.rejects(a.walk(root, "..", call) as Promise<object>, { code: "EINVAL" });
  assert.deepEqual(state.errors.map(({ path }) => path), ["/absent", "/.."]);
});

Deno.test("directSession: locks and exclusive use hold against others, until the session ends", async () => {
  const { sessions, a, b, file, state } = await two();
  const ours = await a.open(file, O.RDWR, call);
  const theirs = await b.open(file, O.RDWR, call);
  assert.ok(await a.locks(file, ours)!.lock(WRITE, call));
  assert.ok(!await b.locks(file, theirs)!.lock(WRITE, call));
  assert.deepEqual(await b.locks(file, theirs)!.getlock(WRITE, call), WRITE);
  await a.setattr(file, { flags: Qt.EXCL }, undefined, call);
  await a.open(file, O.RDONLY, call);
  await assert.rejects(b.open(file, O.RDONLY, call) as Promise<unknown>, { code: "EBUSY" });
  a.hold(file);

  await sessions[0][Symbol.asyncDispose]();
  assert.ok(await b.locks(file, theirs)!.lock(WRITE, call));
  await b.open(file, O.RDONLY, call);
  await assert.rejects(a.getattr(file, undefined, call) as Promise<unknown>, { code: "ENOTCONN" });
  await sessions[1][Symbol.asyncDispose]();
  assert.equal(state.holds, 0);
});

Deno.test("directSession: a read that never ends is given up, and a close waits for a write", async () => {
  const written = Promise.withResolvers<number>();
  const order: string[] = [];
  const { a, file, state } = await two({
    read: () => new Promise(() => {}),
    write: () => written.promise,
    close: () => void order.push("closed"),
  });
  order.length = 0;
  const open = await a.open(file, O.RDWR, call);
  const read = (signal: AbortSignal) =>
    a.read(file, open, 0, new Uint8Array(1), { user, signal }) as Promise<Uint8Array>;
  await assert.rejects(read(AbortSignal.abort()), { code: "EINTR" });

  const reading = assert.rejects(read(call.signal), { code: "EINTR" });
  const writing = a.write(file, open, 0, new Uint8Array(1), call);
  const closing = a.close(file, open, call);
  await reading;
  order.push("written");
  written.resolve(1);
  assert.equal(await writing, 1);
  await closing;
  assert.deepEqual([order, state.errors], [["written", "closed"], []]);
});

Deno.test("directSession: an interrupted read of a stream loses no bytes", async () => {
  let answer = Promise.withResolvers<Uint8Array>();
  const { a, file } = await two({
    qid: () => ({ type: Qt.DIR, version: 0, path: 1 }),
    read: () => (answer = Promise.withResolvers()).promise,
  });
  const open = await a.open(file, O.RDONLY, call);
  const read = async (offset: number, signal: AbortSignal) =>
    await a.read(file, open, offset, new Uint8Array(9), { user, signal });
  const answered = read(0, AbortSignal.abort());
  answer.resolve(Uint8Array.of(1));
  assert.deepEqual(await answered, Uint8Array.of(1));
  await assert.rejects(read(1, AbortSignal.abort()), { code: "EINTR" });
  answer.resolve(Uint8Array.of(2));
  assert.deepEqual(await read(1, call.signal), Uint8Array.of(2));
});
