import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { thinPowerLoss } from "../crash/power_loss.ts";
import { cannotRecord } from "../crash/record_run.ts";
import { ThinRun } from "../crash/thin_run.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { amount, slow } from "../support/form.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { LoopDisk, loopDisksMissing } from "./loop_disk.ts";

interopTest("power loss: a thin folder and its volume lose no version", cannotRecord(), async () => {
  const seed = Number(Deno.env.get("LUX9_SEED") ?? 1);
  assert.ok(await thinPowerLoss({ seed, count: amount(20, 100), log: console.log }) > 0);
});

slow(interopTest)(
  "power loss: a duplicate is on disk before its original is removed",
  cannotRecord(),
  async () => {
    // With this seed, only photo 3 is removed, and its duplicate stays.
    const run = await ThinRun.record(795);
    const removal = run.steps.findIndex((step) => step.kind === "remove" && step.path === "photos/3");
    const synced = run.steps.findIndex((step) => step.kind === "syncBegins" && step.path === "photos/4");
    assert.ok(synced >= 0 && synced < removal, `synced at step ${synced}, and removed at ${removal}`);
    for (const seed of [1, 2]) assert.ok(await run.check(removal + 3, seed), "the folder is still thin");
    await Deno.remove(run.folder, { recursive: true });
  },
);

slow.test("power loss: a removal holds although the index lacks the file's last edit", () =>
  inFolder(async (top) => {
    const home = `${top}/home`;
    const folder = `${top}/folder`;
    const run = (...words: string[]) => ok(...words, "--home", home);
    async function withNode(work: () => Promise<unknown>): Promise<void> {
      await using node = await TestNode.start({ home, data: "volume" });
      await work();
      await node.stop();
    }
    const write = (name: string) => fs.writeFileSync(`${folder}/${name}`, randomBytes(1_100_000));
    for (const one of [home, folder]) fs.mkdirSync(one, 0o700);
    for (const name of ["removed", "renamed", "edited elsewhere", "kept"]) write(name);
    await withNode(() => run("folder", "add", folder, "/data", "--thin"));
    fs.cpSync(`${home}/folders`, `${top}/earlier`, { recursive: true });
    await withNode(async () => {
      for (const name of ["removed", "renamed", "edited elsewhere"]) write(name);
      await run("folder", "scan", folder);
      fs.writeFileSync(`${top}/edit`, randomBytes(1_100_000));
      await run("folder", "pause", folder);
      await run("put", `${top}/edit`, "/data/edited elsewhere");
    });

    fs.rmSync(`${home}/folders`, { recursive: true });
    fs.renameSync(`${top}/earlier`, `${home}/folders`);
    for (const name of ["removed", "edited elsewhere"]) fs.rmSync(`${folder}/${name}`);
    fs.renameSync(`${folder}/renamed`, `${folder}/moved`);
    await withNode(async () => {
      await run("folder", "resume", folder);
      await run("folder", "scan", folder);
      const names = ["edited elsewhere", "kept", "moved"];
      assert.deepEqual((await run("ls", "/data")).trim().split("\n"), names);
      assert.deepEqual(fs.readdirSync(folder).sort(), names);
      assert.ok(fs.readFileSync(`${folder}/edited elsewhere`).equals(fs.readFileSync(`${top}/edit`)));
    });
  }));

slow(interopTest)(
  "power loss: a folder that was just added is not made again where its disk is missing",
  await loopDisksMissing(),
  () =>
    inFolder(async (top) => {
      await using card = await LoopDisk.make(`${top}/card`, 60);
      await using disk = await LoopDisk.make(`${top}/disk`, 20);
      const folder = `${disk.at}/photos`;
      fs.mkdirSync(folder);
      fs.writeFileSync(`${folder}/note`, "text");
      {
        await using node = await TestNode.start({ home: card.at, data: "volume" });
        await ok("folder", "add", folder, "/data", "--home", card.at);
        card.cutPower();
        await node.stop("SIGKILL");
      }
      await card.powerOn();
      await disk.unplug();
      await using _node = await TestNode.start({ home: card.at, data: "volume" });
      const { err } = await lux9("folder", "scan", folder, "--home", card.at);
      assert.deepEqual(fs.readdirSync(disk.at), []);
      assert.match(err, /is its disk mounted/);
    }),
);
