import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { O, Principals, Tree } from "../../9p/mod.ts";
import { host } from "./host.ts";

Deno.test("9pfuse can read a file that was renamed over the one it knows, but not write to it by accident", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  await Deno.writeTextFile(`${folder}/note`, "old");
  const { address } = stack.use(await served(stack.use(host(folder, { principals: new Principals() }))));
  const tree = stack.use(await Tree.dial(address, { uname: "owner", dialects: ["9P2000"], msize: 8192 }));
  const known = await tree.walk("/note");
  await Deno.writeTextFile(`${folder}/new`, "newer");
  await Deno.rename(`${folder}/new`, `${folder}/note`);

  assert.equal((await known.getattr()).size, 5);
  await assert.rejects((await known.clone()).open(O.WRONLY));
  const file = await (await known.clone()).open(O.RDONLY);
  assert.equal(new TextDecoder().decode(await file.readBytes(0, 100)), "newer");
});

for (const msize of [8192, 131_096]) {
  Deno.test(`9pfuse with msize ${msize} neither appends at an old length, nor takes a new log for its open one`, async () => {
    await using stack = new AsyncDisposableStack();
    const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
    await Deno.writeTextFile(`${folder}/log`, "old");
    const { address } = stack.use(await served(stack.use(host(folder, { principals: new Principals() }))));
    const tree = stack.use(await Tree.dial(address, { uname: "owner", dialects: ["9P2000"], msize }));
    const inode = await tree.walk("/log");
    await inode.getattr();
    await (await inode.clone()).open(O.RDONLY);
    await Deno.writeTextFile(`${folder}/log`, "er", { append: true });
    await assert.rejects((await inode.clone()).open(O.WRONLY), { code: "ESTALE" });

    await Deno.rename(`${folder}/log`, `${folder}/log.1`);
    await Deno.writeTextFile(`${folder}/log`, "");
    assert.equal((await inode.getattr()).size, 5);
  });
}
