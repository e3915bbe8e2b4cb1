/** Each server's promises through each way in. The costly ways have their own files: the commands, and v9fs. */
import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { mountOwn, rigMissing } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "../interop/ninepfuse.ts";
import { WASMTIME } from "../support/skip.ts";
import { borrow, holds } from "./promises.ts";
import { replayed9pfuse } from "./replayed_9pfuse.ts";
import { startScene } from "./scene.ts";
import { httpWay, type Way } from "./ways.ts";

interopTest("ways in", WASMTIME.isThere() ? undefined : WASMTIME.reason, async (t) => {
  await using scene = await startScene();
  const { rig, tree } = scene;
  function step(
    name: string,
    missing: string | undefined,
    fn: Deno.TestStepDefinition["fn"],
  ): Promise<boolean> {
    if (missing) console.log(`SKIP ${name}: ${missing}`);
    return t.step({ name, ignore: missing !== undefined, fn });
  }
  async function tryMount(t: Deno.TestContext, way: Way): Promise<void> {
    await t.step("cp -a copies the whole tree", async () => {
      const copy = `$T/${way.client}`;
      const said = await way.shell!(`cp -a . ${copy} 2>&1; cat ${copy}/site/fixed ${copy}/site/computed`);
      assert.equal(said, "fixed text\ncomputed text");
    });
    await scene.tryPromises(t, way);
  }

  await step("lux9 mount", rigMissing("bash"), async (t) => {
    await using mount = await mountOwn(rig.node.socket, []);
    await tryMount(t, scene.inMount("mount", mount.directory));
  });
  await step("9pfuse", ninepfuseMissing(), async (t) => {
    await using mount = await mountFuse(rig.node.socket);
    await tryMount(t, scene.inMount("9pfuse", mount.directory));
  });
  await t.step("9pfuse, replayed", async (t) => {
    await using way = await replayed9pfuse(rig.node.socket);
    await scene.tryPromises(t, way);
  });
  await t.step("the HTTP API", (t) => scene.tryPromises(t, httpWay(rig, "/api/v1/files")));
  await t.step("WebDAV", (t) => scene.tryPromises(t, httpWay(rig, "/dav")));

  await t.step("two writers that truncate by name store no empty value and no tail", async () => {
    const path = "/kv/keys/both";
    await tree.writeFile(path, "1000");
    const files = [await tree.open(path, O.WRONLY), await tree.open(path, O.WRONLY)];
    for (const file of files) {
      await tree.setattr(path, { size: 0 });
      await file.write(0, new TextEncoder().encode("70"));
    }
    assert.equal(await tree.readText(path), "1000");
    for (const file of files) {
      await file.close();
      assert.equal(await tree.readText(path), "70");
    }
  });
  await t.step("a value that was written before a borrow is stored after it", async () => {
    await tree.writeFile("/kv/keys/held", "old");
    const draft = await tree.open("/kv/keys/held", O.WRONLY | O.TRUNC);
    await draft.write(0, new TextEncoder().encode("new"));
    {
      await using _borrow = await borrow(tree, "shared /kv/keys");
      await assert.rejects(draft.fsync(), { code: "EBUSY" });
      await assert.rejects(draft.close(), { code: "EBUSY" });
      assert.equal(await tree.readText("/kv/keys/held"), "old");
    }
    await holds(tree, "/kv/keys/held", "new");
  });
  await t.step(
    "no transaction reads a key that is borrowed exclusively, and other keys stay free",
    async () => {
      await tree.mkdir("/kv/tx/reader");
      await using _first = await borrow(tree, "exclusive /kv/keys/held");
      await assert.rejects(tree.readText("/kv/tx/reader/keys/held"), { code: "EBUSY" });
      await tree.writeFile("/kv/keys/free", "1");
      await using _second = await borrow(tree, "exclusive /kv/keys/free");
    },
  );
});
