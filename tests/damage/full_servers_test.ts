import assert from "node:assert/strict";
import { connect } from "../../sdk/mod.ts";
import * as kv from "../../servers/kv/main.ts";
import * as queue from "../../servers/queue/main.ts";
import { mustRun } from "../interop/command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { skipUnless } from "../support/skip.ts";

const valueOf = (i: number) => `${i}\n`.padStart(50_000, "x");

/** A tmpfs, part of which a file `ballast` takes. */
async function smallDisk(): Promise<AsyncDisposable & { stateFolder: string }> {
  const stateFolder = await Deno.makeTempDir({ prefix: "lux9-full-" });
  await mustRun("mount", ["-t", "tmpfs", "-o", "size=24m", "lux9-full", stateFolder]);
  await Deno.writeFile(`${stateFolder}/ballast`, new Uint8Array(5_000_000));
  return {
    stateFolder,
    async [Symbol.asyncDispose]() {
      await mustRun("umount", ["--lazy", stateFolder]);
      await Deno.remove(stateFolder);
    },
  };
}

/** Writes until the disk is full, and returns how many writes succeeded. */
async function fill(write: (i: number) => Promise<void>): Promise<number> {
  let count = 0;
  await assert.rejects(async () => {
    for (;; count++) await write(count);
  }, { code: "ENOSPC" });
  assert.ok(count > 10);
  return count;
}

Deno.test("queue starts on a disk that it has filled, is drained, and takes messages again", async ({ name }) => {
  if (!skipUnless(name, MOUNTS)) return;
  await using disk = await smallDisk();
  await using first = await connect(queue.default, disk);
  await first.mkdir("/q");
  const count = await fill((i) => first.writeFile("/q/send", valueOf(i)));
  queue.stop();
  await using tree = await connect(queue.default, disk);
  for (let i = 0; i < count; i++) assert.ok(await tree.readText("/q/next") === valueOf(i), `Message ${i}`);
  await tree.writeFile("/q/send", "again\n");
  assert.equal(await tree.readText("/q/drain"), "again\n");
  queue.stop();
});

Deno.test("queue is drained while another program takes all space that becomes free", async ({ name }) => {
  if (!skipUnless(name, MOUNTS)) return;
  await using disk = await smallDisk();
  const takeAll = () =>
    assert.throws(() => {
      for (;;) Deno.writeFileSync(`${disk.stateFolder}/ballast`, new Uint8Array(1 << 20), { append: true });
    }, /No space/);
  await using first = await connect(queue.default, disk);
  await first.mkdir("/q");
  for (let i = 0; i < 40; i++) await first.writeFile("/q/send", valueOf(i));
  for (let i = 0; i < 40;) {
    queue.stop();
    takeAll();
    await using tree = await connect(queue.default, disk);
    for (const end = i + 20; i < end; i++) {
      assert.ok(await tree.readText("/q/next") === valueOf(i), `Message ${i}`);
      takeAll();
      await assert.rejects(tree.writeFile("/q/send", valueOf(i)), { code: "ENOSPC" });
      takeAll();
    }
  }
  queue.stop();
});

Deno.test("kv keeps its values and transactions on a full disk, and goes on when there is room", async ({ name }) => {
  if (!skipUnless(name, MOUNTS)) return;
  await using disk = await smallDisk();
  await using first = await connect(kv.default, disk);
  await first.mkdir("/tx/t");
  await first.writeFile("/tx/t/keys/large", "x".repeat(500_000));
  const count = await fill((i) => first.writeFile(`/keys/${i}`, valueOf(i)));
  await assert.rejects(first.writeFile("/tx/t/ctl", "commit"), { code: "ENOSPC" });
  kv.stop();
  await using tree = await connect(kv.default, disk);
  assert.equal((await Array.fromAsync(tree.list("/keys"))).length, count);
  for (let i = 0; i < count; i++) assert.ok(await tree.readText(`/keys/${i}`) === valueOf(i), `Key ${i}`);
  await Deno.remove(`${disk.stateFolder}/ballast`);
  await tree.writeFile("/tx/t/ctl", "commit");
  assert.equal((await tree.stat("/keys/large")).size, 500_000);
  kv.stop();
});

Deno.test("kv removes keys and transactions on a full disk, and that makes room", async ({ name }) => {
  if (!skipUnless(name, MOUNTS)) return;
  await using disk = await smallDisk();
  await using tree = await connect(kv.default, disk);
  for (const key of "abc") await tree.writeFile(`/keys/${key}`, key.repeat(1_000_000));
  await tree.mkdir("/tx/old");
  await fill((i) => tree.writeFile(`/keys/${i}`, valueOf(i)));
  await assert.rejects(async () => {
    for (let i = 0;; i++) await tree.writeFile(`/keys/small${i}`, "x");
  }, { code: "ENOSPC" });
  await tree.remove("/keys/a");
  assert.equal((await tree.readText("/tx/old/keys/a")).length, 1_000_000);
  await tree.remove("/tx/old");
  await tree.mkdir("/tx/t");
  for (const key of "bc") await tree.remove(`/tx/t/keys/${key}`);
  await tree.writeFile("/tx/t/ctl", "commit");
  await tree.writeFile("/keys/new", "n".repeat(1_000_000));
  assert.ok(await tree.readText("/keys/0") === valueOf(0));

  await Deno.remove(`${disk.stateFolder}/ballast`);
  const { commit } = JSON.parse(await tree.readText("/status.json"));
  await tree.remove("/keys/0");
  await tree.writeFile("/ctl", `rollback ${commit}`);
  assert.ok(await tree.readText("/keys/0") === valueOf(0), "With room, a removal can be undone");
  kv.stop();
});
