import assert from "node:assert/strict";
import { O, type RequestContext, S } from "../../9p/mod.ts";
import { join } from "node:path";
import { lockFolder } from "../../state/volume/mod.ts";
import { removeVolume } from "../../node/home/mod.ts";
import { Volumes } from "./volumes.ts";

Deno.test("Volumes.names: folders with other names, such as lost+found, are no volumes", async () => {
  const home = await Deno.makeTempDir({ prefix: "lux9-volumes-" });
  try {
    const owned = { uid: "me", gid: "us" };
    const volumes = new Volumes({ home, owned, onError: () => {} });
    assert.deepEqual(volumes.names(), []);
    for (const name of ["notes", "lost+found", ".removed-notes-1", "a b", "data"]) {
      Deno.mkdirSync(join(home, "volumes", name), { recursive: true });
    }
    Deno.writeTextFileSync(join(home, "volumes", "file"), "");
    assert.deepEqual(volumes.names(), ["data", "notes"]);
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});

Deno.test("Volumes.server: those that are to be durable at clunk close a new file later, others at once", async () => {
  const home = await Deno.makeTempDir({ prefix: "lux9-volumes-" });
  const owned = { uid: "me", gid: "us" };
  const isDurableAtClunk = (name: string) => name === "safe";
  const volumes = new Volumes({ home, owned, isDurableAtClunk, onError: assert.fail });
  try {
    const user = { name: "me", groups: new Set(["us"]), standing: "owner" as const };
    const call: RequestContext = { user, signal: new AbortController().signal };
    for (const name of ["safe", "fast"]) {
      const server = await volumes.server(name);
      const root = await server.attach("", call);
      const { node, handle } = await server.create!(
        root,
        "file",
        { mode: S.IFREG | 0o644, uid: "me" },
        O.WRONLY,
        call,
      );
      const closed = server.close!(node, handle, call);
      assert.equal(closed instanceof Promise, name === "safe");
      await closed;
    }
    // The root and the file that was closed just now.
    assert.deepEqual((await volumes.status()).map(({ files }) => files), [2, 2]);
  } finally {
    await volumes.close();
    await Deno.remove(home, { recursive: true });
  }
});

Deno.test("removeVolume, Volumes.remove: what came of a clone goes, by a running node too, but not while the clone is made", async () => {
  const home = await Deno.makeTempDir({ prefix: "lux9-volumes-" });
  const cloning = join(home, "volumes", ".notes.cloning");
  const owned = { uid: "me", gid: "us" };
  const volumes = new Volumes({ home, owned, onError: assert.fail });
  try {
    for (const remove of [() => removeVolume(home, "notes"), () => volumes.remove("notes", assert.fail)]) {
      Deno.mkdirSync(join(cloning, "packs"), { recursive: true });
      const lock = lockFolder(cloning);
      await assert.rejects(async () => await remove(), /is in progress/);
      lock.close();
      await remove();
      assert.deepEqual([...Deno.readDirSync(volumes.folder)], []);
      await assert.rejects(async () => await remove(), /has no volume "notes"/);
    }
  } finally {
    await volumes.close();
    await Deno.remove(home, { recursive: true });
  }
});
