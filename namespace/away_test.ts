import assert from "node:assert/strict";
import { type FileServer, NineError, O, type RequestContext, S } from "../9p/mod.ts";
import { mem } from "../servers/mem/mod.ts";
import { Namespace } from "./mod.ts";

type Server = FileServer<object>;
type Failure = "ENOTCONN" | "ENOENT" | "EACCES" | "ESTALE" | "EIO";

const { signal } = new AbortController();
const OWNER: RequestContext = { user: { name: "owner", groups: new Set(), standing: "owner" }, signal };
const ALICE: RequestContext = { user: { name: "alice", groups: new Set(), standing: "claimed" }, signal };
const EVERY_CALL = ["walk", "getattr", "statfs", "listxattr", "open", "list"];

/** /u of `near`, which takes new files, and `far`. Each has a file of its name. The calls in `failing` fail for `far`, with `code`. */
async function union(order: "before" | "after", skipAway: boolean, code: Failure = "ENOTCONN") {
  const ns = new Namespace({ uid: "owner", gid: "owner" });
  const failing: string[] = [];
  const near = mem({ mode: 0o777 }) as Server;
  const far = new Proxy(mem({ mode: 0o777 }) as Server, {
    get: (server, call: keyof Server) =>
      failing.includes(call) ? () => Promise.reject(new NineError(code, "off")) : server[call],
  });
  for (const [name, server] of Object.entries({ near, far })) {
    await server.make!(await server.attach("", OWNER), name, { mode: S.IFDIR | 0o755, uid: "owner" }, OWNER);
  }
  await ns.mount(near, "/u", OWNER, { label: "/near" });
  await ns.mount(far, "/u", OWNER, { label: "/far", order, skipAway });
  const dir = await ns.walkPath("/u", OWNER);
  async function names(by: RequestContext): Promise<string[]> {
    const handle = await ns.server.open!(dir, O.RDONLY, by);
    const found = [];
    for (
      let page;
      (page = await ns.server.list!(dir, handle, found.at(-1)?.cookie ?? 0, 9, false, by)).length;
    ) {
      found.push(...page);
    }
    return found.map(({ name }) => name).sort();
  }
  return { ns, dir, failing, names, near, far };
}

Deno.test("a union fails while a member is away, and names the member and the option", async () => {
  for (const calls of [EVERY_CALL, ["walk", "list"]]) {
    const { ns, failing, names } = await union("before", false);
    failing.push(...calls);
    const error = { code: "ENOTCONN", message: /\/far.*skipAway/ };
    for (const by of [OWNER, ALICE]) await assert.rejects(names(by), error);
    await assert.rejects(ns.walkPath("/u/near", OWNER), error);
  }
});

Deno.test("a union works without a member that it may skip, and shows it again when it is back", async () => {
  for (const order of ["before", "after"] as const) {
    for (const calls of [EVERY_CALL, ["walk", "list"]]) {
      const { ns, dir, failing, names } = await union(order, true);
      const { server } = ns;
      const { qid } = await server.getattr(dir, undefined, OWNER);
      failing.push(...calls);
      for (const by of [OWNER, ALICE]) {
        assert.deepEqual(await names(by), ["near"]);
        assert.equal(server.name(await server.walk(dir, "near", by)), "near");
        await assert.rejects(async () => await server.walk(dir, "far", by), { code: "ENOENT" });
      }
      assert.equal((await server.getattr(dir, undefined, OWNER)).qid.path, qid.path);
      assert.ok(await server.statfs!(dir, OWNER));
      assert.deepEqual(await server.listxattr!(dir, OWNER), []);
      const make = async (name: string) =>
        await server.make!(dir, name, { mode: S.IFDIR | 0o755, uid: "alice" }, ALICE);
      // It would hide the directory of the member that is away, or be hidden by it.
      await assert.rejects(make("far"), { code: "EROFS", message: /while \/far is away/ });
      const near = await server.walk(dir, "near", OWNER);
      await assert.rejects(async () => await server.remove!(near, OWNER), { code: "EROFS" });
      failing.length = 0;
      await make("new");
      assert.deepEqual(await names(OWNER), ["far", "near", "new"]);
    }
  }
});

/** The calls that would change `near`, by name. Its file /u/near/file is open for writing. */
async function changesOfNear({ ns, dir }: Awaited<ReturnType<typeof union>>) {
  const { server } = ns;
  const what = { mode: S.IFREG | 0o644, uid: "owner" };
  const near = await server.walk(dir, "near", OWNER);
  const { node: file, handle } = await server.create!(near, "file", what, O.WRONLY, OWNER);
  const byte = new Uint8Array(1);
  const changes: Record<string, () => unknown> = {
    open: () => server.open!(file, O.RDWR, OWNER),
    truncate: () => server.open!(file, O.RDONLY | O.TRUNC, OWNER),
    write: () => server.write!(file, handle, 0, byte, OWNER),
    setattr: () => server.setattr!(file, { size: 1 }, undefined, OWNER),
    setxattr: () => server.setxattr!(file, "user.a", byte, 0, OWNER),
    create: () => server.create!(near, "new", what, O.WRONLY, OWNER),
    make: () => server.make!(near, "folder", { ...what, mode: S.IFDIR | 0o755 }, OWNER),
    link: () => server.link!(file, near, "link", OWNER),
    rename: () => server.rename!(file, near, "renamed", false, OWNER),
    remove: () => server.remove!(file, OWNER),
  };
  return { file, changes };
}

Deno.test("while a member is away, the members after it cannot change at any depth", async () => {
  const made = await union("before", true);
  const { ns, failing, near } = made;
  await ns.mount(near, "/own", OWNER, { label: "own" });
  const { file, changes } = await changesOfNear(made);
  failing.push(...EVERY_CALL);
  for (const [name, change] of Object.entries(changes)) {
    await assert.rejects(async () => await change(), {
      code: "EROFS",
      message: /\/far is away.* \/own\/near/,
    }, name);
  }
  await ns.server.open!(file, O.RDONLY, OWNER);
  await ns.server.open!(await ns.walkPath("/own/near/file", OWNER), O.WRONLY, OWNER);
  ns.unmount("/own", OWNER);
  await assert.rejects(async () => await changes.open(), { message: /lux9 unmount \/far \/u$/ });
  failing.length = 0;
  for (const change of Object.values(changes)) await change();
});

Deno.test("while a member is away, the subfolders of the members before it can change", async () => {
  const made = await union("after", true);
  const { changes } = await changesOfNear(made);
  made.failing.push(...EVERY_CALL);
  for (const change of Object.values(changes)) await change();
});

Deno.test("a file that was found while a member was away cannot be saved once that member hides it", async () => {
  const made = await union("before", true);
  const { changes } = await changesOfNear(made);
  await made.far.make!(
    await made.far.attach("", OWNER),
    "near",
    { mode: S.IFDIR | 0o755, uid: "owner" },
    OWNER,
  );
  for (const name of ["open", "create", "rename"]) {
    await assert.rejects(async () => await changes[name](), { code: "ESTALE" }, name);
  }
});

Deno.test("a union whose only member is away fails instead of seeming empty", async () => {
  const { ns, failing, names } = await union("after", true);
  ns.unmount("/u", OWNER, "/near");
  for (const call of ["list", "open"]) {
    failing.push(call);
    await assert.rejects(names(OWNER), { code: "ENOTCONN" });
  }
});

Deno.test("a member whose server answers is away too if its folder is gone, stale, broken or withdrawn", async () => {
  for (const code of ["ENOENT", "EACCES", "ESTALE", "EIO"] as const) {
    const plain = await union("before", false, code);
    plain.failing.push(...EVERY_CALL);
    const error = { code: "ENOTCONN", message: /is away \(\/far\).*off/ };
    await assert.rejects(plain.ns.walkPath("/u/near", OWNER), error, code);
    await assert.rejects(async () => await plain.ns.server.getattr(plain.dir, undefined, OWNER), error, code);
    for (const by of [OWNER, ALICE]) await assert.rejects(plain.names(by), error, code);

    for (const order of ["before", "after"] as const) {
      const made = await union(order, true, code);
      const { changes } = await changesOfNear(made);
      made.failing.push(...EVERY_CALL);
      await made.ns.server.getattr(made.dir, undefined, OWNER);
      for (const by of [OWNER, ALICE]) assert.deepEqual(await made.names(by), ["near"], code);
      for (const [name, change] of Object.entries(changes)) {
        if (order === "after") await change();
        else await assert.rejects(async () => await change(), { code: "EROFS" }, `${code} ${name}`);
      }
    }
  }
});

Deno.test("a member that refuses only another user is not away", async () => {
  const { ns, dir, names, far } = await union("after", false);
  const refusing: Server = {
    ...far,
    getattr(node, handle, call) {
      if (call.user !== OWNER.user) throw new NineError("EACCES", "Only for the owner");
      return far.getattr(node, handle, call);
    },
  };
  await ns.mount(refusing, "/u", OWNER, { label: "/private", order: "before" });
  assert.deepEqual(await names(ALICE), ["far", "near"]);
  await ns.server.walk(dir, "near", ALICE);
});

Deno.test("a new name fails with the reason if the member that gets it has lost its folder", async () => {
  const { ns, dir, failing, far } = await union("after", true, "ENOENT");
  ns.unmount("/u", OWNER, "/far");
  await ns.mount(far, "/u", OWNER, { label: "/far", order: "before", create: true, skipAway: true });
  failing.push(...EVERY_CALL, "make");
  await assert.rejects(
    async () => await ns.server.make!(dir, "new", { mode: S.IFDIR | 0o755, uid: "owner" }, OWNER),
    { code: "ENOTCONN", message: /cannot be reached/ },
  );
});

Deno.test("the members after one that cannot be searched cannot change", async () => {
  for (const skipAway of [false, true]) {
    const made = await union("before", skipAway, "EACCES");
    const { changes } = await changesOfNear(made);
    const what = { mode: S.IFDIR | 0o755, uid: "owner" };
    changes.top = () => made.ns.server.make!(made.dir, "new", what, OWNER);
    made.failing.push("walk");
    for (const [name, change] of Object.entries(changes)) {
      await assert.rejects(async () => await change(), { code: "EROFS", message: /\/far cannot be/ }, name);
    }
    made.failing.length = 0;
    for (const change of Object.values(changes)) await change();
  }
});
