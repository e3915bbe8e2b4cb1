/** Which symbolic links a node follows for 9P2000, and which opens of 9pfuse it refuses. It needs no 9pfuse. */
import assert from "node:assert/strict";
import { MAX_READ_SUFFIX } from "../../../9p/address.ts";
import { verbsOf } from "../../../9p/client/dialects/verbs_of.ts";
import { O, Tree } from "../../../9p/mod.ts";
import { readErrors } from "../../../faces/client/control/mod.ts";
import { processClaim } from "../../../node/users/mod.ts";
import { serveHere } from "../../support/in_process.ts";
import { mustRun } from "../command.ts";

const FOLLOWED = { beside: "file", chain: "./beside", down: "sub/inner", around: "sub/../sub//inner" };
const NOT_FOLLOWED = {
  absolute: "/a/file",
  outside: "../b/secret",
  back: "../a/file",
  mounted: "nested/secret",
  folder: "sub",
  through: "folder/inner",
  slash: "file/",
  dangling: "nowhere",
  loop: "loop",
  toOutside: "outside",
  toPipe: "pipe",
};

Deno.test("links in 9P2000", async (t) => {
  await using stack = new AsyncDisposableStack();
  const top = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const files =
    `umask 022; mkdir -p a/sub a/nested b; printf text >a/file; printf text >a/sub/inner; mkfifo a/pipe
    printf secret >b/secret; ln -s ../file a/sub/up; ln -s inner a/sub/near; ln -s ../file a/sub/doomed`;
  await mustRun("sh", ["-ec", files], { cwd: top });
  for (const [name, target] of Object.entries({ ...FOLLOWED, ...NOT_FOLLOWED })) {
    await Deno.symlink(target, `${top}/a/${name}`);
  }
  const mounts = { "/a": "a", "/b": "b", "/a/nested": "b", "/part": "a/sub" };
  const config = `mounts: ${
    JSON.stringify(Object.entries(mounts).map(([at, name]) => ({ at, host: `${top}/${name}` })))
  }`;
  const node = stack.use(await serveHere({ config, users: "trust" }));
  const dial = async (options = {}) =>
    stack.use(
      await Tree.dial(node.socket, { ...processClaim(), dialects: ["9P2000"], msize: 8192, ...options }),
    );
  const tree = await dial();

  await t.step("only links to regular files of the same folder are listed and read", async () => {
    const listed = await Array.fromAsync(tree.list("/a"), ({ name }) => name);
    assert.deepEqual(listed.sort(), [...Object.keys(FOLLOWED), "file", "nested", "sub"].sort());
    for (const name of Object.keys(FOLLOWED)) {
      assert.equal(await tree.readText(`/a/${name}`), "text", name);
      assert.equal((await tree.stat(`/a/${name}`)).size, 4, name);
    }
    for (const name of Object.keys(NOT_FOLLOWED)) await assert.rejects(open(tree, `/a/${name}`), name);
  });

  await t.step("no link leads above the root of an attach or a mount", async () => {
    const below = await dial({ aname: "/a/sub" });
    assert.equal(await below.readText("/near"), "text");
    assert.equal(await tree.readText("/a/sub/up"), "text");
    await assert.rejects(open(below, "/up"));
    await assert.rejects(open(tree, "/part/up"));
  });

  await t.step("the reader needs the rights to the target", async () => {
    const guest = await dial({ uname: "none" });
    assert.equal(await guest.readText("/a/down"), "text");
    await assert.rejects(open(guest, "/a/down", O.WRONLY), { code: "EACCES" });
    const policy = "rules: [{ deny: read, who: none, path: /a/sub/inner }]\n";
    await tree.writeFile("/policies/p.yaml", new TextEncoder().encode(policy));
    await assert.rejects(open(guest, "/a/down"), { code: "EACCES" });
    assert.equal(await guest.readText("/a/beside"), "text");
  });

  await t.step("a link that was swapped after its lookup is not opened", async () => {
    await using known = await tree.walk("/a/around");
    await mustRun("ln", ["-sfn", "../b/secret", `${top}/a/around`]);
    await assert.rejects((await known.clone()).open(O.RDONLY), { code: "ESTALE" });
  });

  await t.step("a new mode or time does not reach the target, but a new length does", async () => {
    await mustRun("sh", ["-ec", "echo long >a/private; chmod 600 a/private; ln -s private a/public"], {
      cwd: top,
    });
    await using link = await tree.walk("/a/public");
    for (const change of [{ mode: 0o644 }, { mtime: { sec: 1, nsec: 0 } }, { size: 0, mode: 0o644 }]) {
      await assert.rejects(link.setattr(change), { code: "EPERM" });
    }
    await link.setattr({ size: 2 });
    const { mode, mtime, size } = await Deno.stat(`${top}/a/private`);
    assert.deepEqual([mode! & 0o777, mtime!.getTime() > 1000, size], [0o600, true, 2]);
  });

  await t.step("in a git working tree, 9pfuse cannot open, replace or remove a link", async () => {
    const repository = `mkdir -p a/repo/.git a/repo/deep; cd a/repo; echo secret >file; echo new >deep/new
      ln -s ../file deep/link; ln -s .. deep/folder; ln -s ../file .git/hook`;
    await mustRun("sh", ["-ec", repository], { cwd: top });
    const listed = await Array.fromAsync(tree.list("/a/repo/deep"), ({ name }) => name);
    assert.deepEqual(listed.sort(), ["link", "new"]);
    for (const flags of [O.RDONLY, O.WRONLY | O.TRUNC]) {
      await assert.rejects(open(tree, "/a/repo/deep/link", flags), { code: "EACCES" });
    }
    for (const name of ["link", "folder"]) {
      await assert.rejects(tree.rename("/a/repo/deep/new", `/a/repo/deep/${name}`), { code: "EPERM" });
      await assert.rejects(tree.remove(`/a/repo/deep/${name}`), { code: "EPERM" });
      assert.ok((await Deno.lstat(`${top}/a/repo/deep/${name}`)).isSymlink);
    }
    const refused = (await readErrors(tree)).filter(({ reason }) => reason.includes("git working tree"));
    assert.deepEqual(
      new Set(refused.map(({ path }) => path)),
      new Set(["/a/repo/deep/link", "/a/repo/deep/folder"]),
    );
    assert.equal(await tree.readText("/a/repo/.git/hook"), "secret\n");
    assert.equal(await (await dial({ msize: 16_384 })).readText("/a/repo/deep/link"), "secret\n");
  });

  await t.step("a write reaches the target, and a rename or removal only the link", async () => {
    await (await tree.open("/a/beside", O.WRONLY)).write(0, new TextEncoder().encode("n"));
    await tree.rename("/a/beside", "/a/renamed");
    assert.equal(await Deno.readLink(`${top}/a/renamed`), "file");
    for (const name of ["renamed", "sub/doomed", "folder", "outside"]) {
      await tree.remove(`/a/${name}`);
      await assert.rejects(Deno.lstat(`${top}/a/${name}`), Deno.errors.NotFound);
    }
    assert.equal(await mustRun("cat", ["a/file", "a/sub/inner", "b/secret"], { cwd: top }), "nexttextsecret");
  });
});

Deno.test("opens for writing by 9pfuse", async (t) => {
  await using stack = new AsyncDisposableStack();
  const node = stack.use(await serveHere({ config: "mounts: [{ at: /v, volume: v }]", users: "owner" }));
  const dial = async (uname: string, aname: string) =>
    stack.use(await Tree.dial(node.socket, { uname, aname, dialects: ["9P2000"], msize: 8192 }));
  const ada = await dial("ada", MAX_READ_SUFFIX);
  const root = await dial("root", MAX_READ_SUFFIX);
  const other = await dial("ada", "");
  const line = new TextEncoder().encode("line\n");
  // 9pfuse keeps an unopened fid for each lookup, and opens clones of it.
  const lookUp = async (tree: Tree, path: string) => {
    const file = await tree.walk(path);
    await file.getattr();
    return file;
  };
  const openClone = async (file: Awaited<ReturnType<Tree["walk"]>>, flags: number = O.WRONLY) => {
    await using clone = await file.clone();
    await clone.open(flags);
  };
  const create = async (tree: Tree, name: string, mode: number) => {
    const file = await tree.walk("/v");
    // As 9pfuse does, without looking for the name first.
    await verbsOf(file.client).create(file.fid, name, { mode }, O.WRONLY);
    return file;
  };

  await t.step("only its creator and root write a read-only file", async () => {
    const made = await create(ada, "ro", 0o444);
    await made.getattr();
    const known = await ada.walk("/v/ro");
    await openClone(known, O.WRONLY | O.TRUNC);
    await made.write(0, line);
    await made[Symbol.asyncDispose]();
    for (const flags of [O.WRONLY, O.RDWR, O.WRONLY | O.TRUNC]) {
      await assert.rejects(openClone(known, flags), { code: "EACCES" });
    }
    await assert.rejects(known.setattr({ size: 1 }), { code: "EACCES" });
    assert.equal(await ada.readText("/v/ro"), "line\n");
    for (const tree of [root, other]) await openClone(await lookUp(tree, "/v/ro"));
    await (await other.walk("/v/ro")).setattr({ mode: 0o644 });
    await openClone(known);
  });

  await t.step("only root makes and removes names in a read-only folder", async () => {
    await (await create(ada, "kept", 0o644))[Symbol.asyncDispose]();
    const folder = await other.walk("/v");
    await folder.setattr({ mode: 0o555 });
    await assert.rejects(create(ada, "new", 0o644), { code: "EACCES" });
    await assert.rejects(ada.remove("/v/kept"), { code: "EACCES" });
    await root.remove("/v/kept");
    await folder.setattr({ mode: 0o755 });
  });

  await t.step("programs that create and append at once each need only one more attempt", async () => {
    const winner = await create(ada, "log", 0o644);
    await ada.walk("/v/log");
    await assert.rejects(create(ada, "log", 0o644), { code: "ESTALE" });
    await assert.rejects(create(other, "log", 0o644), { code: "EEXIST" });
    const retries = [await lookUp(ada, "/v/log"), await lookUp(ada, "/v/log")];
    await winner.write(0, line);
    for (const file of retries) await openClone(file);
    for (const file of retries) await assert.rejects(openClone(file), { code: "ESTALE" });
  });
});

async function open(tree: Tree, path: string, flags: number = O.RDONLY): Promise<void> {
  await using file = await tree.walk(path);
  await file.open(flags);
}
