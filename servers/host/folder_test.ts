import assert from "node:assert/strict";
import { Principals } from "../../9p/mod.ts";
import { fails, Fixture, owner } from "./testing/fixture.ts";
import { host } from "./host.ts";
import type { Dentry } from "./dentry.ts";

/** Lets the time go on by that much for `Date.now`, until it is disposed. */
function later(ms: number): Disposable {
  const real = Date.now;
  Date.now = () => real() + ms;
  return { [Symbol.dispose]: () => void (Date.now = real) };
}

/** The names that a new listing of the root gives. */
function names(f: Fixture): string[] {
  const handle = f.open(f.root, 0);
  try {
    return (f.server.list(f.root, handle, 0, 100, false, owner) as { name: string }[]).map(({ name }) => name)
      .sort();
  } finally {
    f.close(f.root, handle);
  }
}

Deno.test("a folder that is replaced is served again within a second, by any way to replace it", () => {
  using f = new Fixture();
  f.create(f.root, "first", "1");
  const before = f.server.getattr(f.root, undefined, owner) as { qid: { path: number } };
  const held = f.walk("first");
  const open = f.open(held, 0);
  const listed = f.open(f.root, 0);

  Deno.mkdirSync(`${f.folder}/next`);
  Deno.writeTextFileSync(`${f.folder}/next/first`, "2");
  Deno.writeTextFileSync(`${f.folder}/next/second`, "2");
  Deno.renameSync(f.served, `${f.folder}/before`);
  Deno.renameSync(`${f.folder}/next`, f.served);
  {
    using _ = later(1001);
    assert.deepEqual(names(f), ["first", "second"]);
    const after = f.server.getattr(f.root, undefined, owner) as { qid: { path: number } };
    assert.notEqual(after.qid.path, before.qid.path);
    // As with any directory: an open file goes on, who has walked to one walks again.
    fails("ESTALE", () => f.server.getattr(held, undefined, owner));
    fails("ESTALE", () => f.server.list(f.root, listed, 0, 10, false, owner));
    const into = new Uint8Array(1);
    assert.equal(f.server.read(held, open, 0, into, owner), 1);
    assert.equal(new TextDecoder().decode(into), "1");
    assert.equal(f.read(f.walk("first")), "2");
    f.create(f.root, "new", "3");
    assert.equal(Deno.readTextFileSync(f.at("new")), "3");
  }

  Deno.removeSync(f.served, { recursive: true });
  {
    using _ = later(3000);
    fails("ENOENT", () => f.server.walk(f.root, "first", owner));
    fails("ENOENT", () => f.server.getattr(f.root, undefined, owner));
    Deno.mkdirSync(f.served);
    assert.deepEqual(names(f), []);
  }

  Deno.removeSync(f.served);
  Deno.symlinkSync("before", f.served);
  {
    using _ = later(5000);
    assert.deepEqual(names(f), ["first"]);
  }
  f.close(held, open);
  f.close(f.root, listed);
});

Deno.test("a server whose folder has gone can sync and be closed, and holds nothing then", async () => {
  const folder = Deno.makeTempDirSync({ prefix: "lux9_host_" });
  const server = host(folder, { principals: new Principals() });
  const holders = () =>
    [...Deno.readDirSync("/proc/self/fd")].filter(({ name }) => {
      try {
        return Deno.readLinkSync(`/proc/self/fd/${name}`) === folder;
      } catch {
        return false;
      }
    }).length;
  assert.equal(holders(), 1);
  Deno.removeSync(folder);
  {
    using _ = later(1001);
    await server.sync();
  }
  server[Symbol.dispose]();
  assert.equal(holders(), 0);
  fails("EIO", () => server.getattr(server.attach("", owner) as Dentry, undefined, owner));
});
