/** What is copied or moved onto itself or into itself, by whatever names. */
import assert from "node:assert/strict";
import { folders, withoutIdentities } from "./testing/folders.ts";
import { errnoName, errnoOf, NineError } from "../../../os/mod.ts";
import { copyTree } from "./copy.ts";
import { localSide } from "./local_side.ts";
import { moveTree } from "./move.ts";

const fails = (code: string) => (thrown: unknown) => errnoName(errnoOf(thrown)) === code;

Deno.test("a file is neither copied nor moved onto itself: by two mounts, a bind, a hard link, the machine's path", async () => {
  await using f = await folders();
  await Deno.writeTextFile(`${f.folder}/sub/file`, "kept");
  await Deno.link(`${f.folder}/sub/file`, `${f.folder}/hard`);
  await Deno.symlink("sub/file", `${f.folder}/soft`);
  const local = localSide();
  const here = { side: local, path: `${f.folder}/sub/file` };
  const pairs = [
    ...["/top/sub/file", "/sub/file", "/bound/sub/file", "/top/hard"].map((to) =>
      [f.at("/top/sub/file"), f.at(to)] as const
    ),
    [f.at("/sub/file"), f.at("/top/hard")],
    [f.at("/sub/file"), here],
    [here, f.at("/bound/hard")],
    [here, { side: local, path: `${f.folder}/hard` }],
  ] as const;
  for (const [source, target] of pairs) {
    for (const preserve of ["mode", true, "all"] as const) {
      await assert.rejects(copyTree(source, target, { preserve }), fails("EINVAL"));
    }
    await assert.rejects(moveTree(source, target), fails("EINVAL"));
    assert.equal(f.text("sub/file"), "kept", `${source.path} ${target.path}`);
  }
  const followed = copyTree({ side: local, path: `${f.folder}/soft` }, f.at("/sub/file"), {
    contentsOnly: true,
  });
  await assert.rejects(followed, fails("EINVAL"));
  assert.equal(f.text("hard"), "kept");
});

Deno.test("a symbolic link does not take the place of the file that it leads to", async () => {
  await using f = await folders();
  await Deno.writeTextFile(`${f.folder}/sub/file`, "kept");
  await Deno.mkdir(`${f.folder}/links`);
  await Deno.symlink("../sub/file", `${f.folder}/links/file`);
  const untold = withoutIdentities(f.side);
  const pairs = [
    [f.at("/top/links/file"), f.at("/sub/file")],
    [{ side: localSide(), path: `${f.folder}/links/file` }, f.at("/sub/file")],
    [{ side: untold, path: "/top/links/file" }, { side: untold, path: "/top/sub/file" }],
  ] as const;
  for (const [source, target] of pairs) {
    await assert.rejects(copyTree(source, target), fails("EINVAL"));
    await assert.rejects(moveTree(source, target), fails("EINVAL"));
  }
  await assert.rejects(copyTree(f.at("/top/links"), f.at("/sub")), fails("EINVAL"));
  assert.equal(f.text("sub/file"), "kept");
  // A link that leads nowhere, or elsewhere, replaces a file as before.
  await Deno.symlink("nowhere", `${f.folder}/dangling`);
  await copyTree(f.at("/top/dangling"), f.at("/sub/file"));
  assert.equal(await Deno.readLink(`${f.folder}/sub/file`), "nowhere");
});

Deno.test("where nobody says which file is which, nothing is emptied and no source removed that is the target", async () => {
  await using f = await folders();
  const side = withoutIdentities(f.side);
  await Deno.writeTextFile(`${f.folder}/sub/file`, "kept");
  await Deno.link(`${f.folder}/sub/file`, `${f.folder}/hard`);
  const source = { side, path: "/top/sub/file" };
  for (const to of ["/sub/file", "/top/hard", "/mem/file"]) {
    await copyTree(source, { side, path: to }, { preserve: "mode" });
    assert.equal(f.text("sub/file") + f.text("hard"), "keptkept", to);
  }
  const stayed: string[] = [];
  assert.equal(
    await moveTree(source, { side, path: "/sub/file" }, { onError: (path) => stayed.push(path) }),
    false,
  );
  assert.deepEqual([stayed, f.text("sub/file")], [["/top/sub/file"], "kept"]);
  await Deno.mkdir(`${f.folder}/sub/empty`);
  await assert.rejects(
    moveTree({ side, path: "/top/sub/empty" }, { side, path: "/sub/empty" }),
    fails("EEXIST"),
  );
  assert.deepEqual([...Deno.readDirSync(f.folder)].map(({ name }) => name).sort(), ["hard", "sub"]);
});

Deno.test("a directory is not copied or moved into itself, whatever mount it is looked at through", async () => {
  await using f = await folders();
  await Deno.mkdir(`${f.folder}/sub/dir/in`, { recursive: true });
  await Deno.writeTextFile(`${f.folder}/sub/dir/in/file`, "kept");
  for (const to of ["/sub/dir/new", "/bound/sub/dir/in/new", "/sub/dir"]) {
    await assert.rejects(copyTree(f.at("/top/sub/dir"), f.at(to)), fails("EINVAL"));
    await assert.rejects(moveTree(f.at("/top/sub/dir"), f.at(to)), fails("EINVAL"));
  }
  // The target is in the source, and no directory above it is the source.
  await copyTree(f.at("/top"), f.at("/sub/all"));
  assert.equal(f.text("sub/all/sub/dir/in/file"), "kept");
  assert.deepEqual([...Deno.readDirSync(`${f.folder}/sub/all/sub`)].map(({ name }) => name), ["dir"]);
  await Deno.remove(`${f.folder}/sub/all`, { recursive: true });
  const side = withoutIdentities(f.side);
  await copyTree({ side, path: "/top/sub/dir" }, { side, path: "/sub/dir/new" });
  assert.deepEqual([...Deno.readDirSync(`${f.folder}/sub/dir/new`)].map(({ name }) => name), ["in"]);
  assert.equal(
    await moveTree({ side, path: "/top/sub/dir" }, { side, path: "/sub/dir/moved" }, { onError() {} }),
    false,
  );
  assert.equal(f.text("sub/dir/moved/in/file"), "kept");
});

Deno.test("a tree that is mounted in itself is copied once", async () => {
  await using f = await folders();
  await Deno.writeTextFile(`${f.folder}/file`, "x");
  const call = {
    user: { name: "uid:0", groups: new Set<string>(), standing: "owner" },
    signal: new AbortController().signal,
  } as const;
  await f.ns.bind("/top", "/top/sub/again", call, { label: "/top" });
  const failed: string[] = [];
  const result = await copyTree(f.at("/top"), f.at("/mem/copy"), { onError: (path) => failed.push(path) });
  assert.deepEqual([failed, result.files, result.directories], [["/top/sub/again"], 1, 2]);
});

Deno.test("a move onto a file that no rename can replace names that file, and keeps both", async () => {
  await using f = await folders();
  await Deno.writeTextFile(`${f.folder}/new`, "new");
  await Deno.writeTextFile(`${f.folder}/sub/old`, "old");
  const side = { ...f.side, rename: () => Promise.reject(new NineError("EXDEV", "Cross-device link")) };
  await assert.rejects(moveTree(f.at("/top/new"), { side, path: "/sub/old" }), /sub\/old.*remove it first/);
  assert.deepEqual([f.text("new"), f.text("sub/old")], ["new", "old"]);
});
