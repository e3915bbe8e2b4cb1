import assert from "node:assert/strict";
import { served } from "../../../9p/client/testing/served.ts";
import { folders } from "../../../9p/client/copy/testing/folders.ts";
import { type FileServer, Tree } from "../../../9p/mod.ts";
import { copy, move } from "./transfer.ts";

Deno.test("repeating a move that failed halfway does not replace the copy with the remains", async () => {
  await using both = await folders();
  for (const name of ["precious", "log"]) await Deno.writeTextFile(`${both.folder}/sub/${name}`, name);
  const inner = both.ns.server as FileServer;
  await using service = await served({
    ...inner,
    // The copy gets its name by a rename, just before the source is removed.
    rename(node, dir, name, ...rest) {
      if (name === "moved") Deno.writeTextFileSync(`${both.folder}/sub/log`, "more", { append: true });
      return inner.rename!(node, dir, name, ...rest);
    },
  });
  await using tree = await Tree.dial(service.address, { uname: "owner" });
  const attempt = () => move(tree, undefined, "/top/sub", "/mem/moved", { overwrite: true });
  await assert.rejects(attempt(), /remain in \/top\/sub\.not-moved-/);
  await assert.rejects(attempt(), { code: "ENOENT" });
  assert.equal(await tree.readText("/mem/moved/precious"), "precious");
});

Deno.test("a session with scopes moves a folder between stores, but not into itself", async () => {
  await using both = await folders();
  await Deno.mkdir(`${both.folder}/sub/dir/inner`, { recursive: true });
  await Deno.writeTextFile(`${both.folder}/sub/dir/file`, "text");
  await using service = await served(both.ns.server as FileServer, {}, () => ({
    name: "owner",
    groups: new Set(),
    standing: "owner",
    scopes: ["/top/sub", "/sub/dir/inner", "/mem"].map((path) => ({ path, write: true })),
  }));
  await using tree = await Tree.dial(service.address);
  await assert.rejects(move(tree, undefined, "/top/sub/dir", "/sub/dir/inner/moved", {}), { code: "EINVAL" });
  await move(tree, undefined, "/top/sub/dir", "/mem/moved", {});
  assert.equal(await tree.readText("/mem/moved/file"), "text");
  await assert.rejects(tree.stat("/top/sub/dir"), { code: "ENOENT" });
});

Deno.test("a file that replaces another by a move or a copy is open to no more users", async () => {
  await using both = await folders();
  // A move keeps the owner, and only root could give a file in the folder to another user.
  await using service = await served(both.ns.server as FileServer, {}, () => ({
    name: `uid:${Deno.uid()}`,
    groups: new Set([`gid:${Deno.gid()}`]),
    standing: "owner",
  }));
  await using tree = await Tree.dial(service.address);
  for (const transfer of [move, copy]) {
    for (const from of ["/top/sub/new", "/mem/new"]) {
      for (const [old, given, wanted] of [[0o600, 0o644, 0o600], [0o644, 0o700, 0o700]]) {
        for (const [path, mode] of [["/top/sub/file", old], [from, given]] as const) {
          await tree.writeFile(path, new Uint8Array(1));
          await tree.setattr(path, { mode });
        }
        const { info } = await transfer(tree, undefined, from, "/top/sub/file", { overwrite: true });
        assert.equal(info.mode, wanted);
      }
    }
  }
});
