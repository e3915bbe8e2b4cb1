import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab, type LabNode } from "./lab.ts";
import { networkMissing } from "./network.ts";

const BIG_BYTES = 3_000_000;

const has = async (node: LabNode, path: string) => (await node.try("stat", path)).code === 0;
const hereAt = async (node: LabNode) => (await node.status()).volumes[0]?.here;

interopTest(
  "a volume is paused and receive-only, and its transfers are shown",
  await networkMissing(),
  async (t) => {
    await using lab = await Lab.start(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    const apply = async (node: LabNode, yaml: string) => {
      await Deno.writeTextFile(`${node.home}/lux9.yaml`, yaml);
      return await node.run("apply");
    };
    const arrives = (node: LabNode, path: string) => until(`${path} arrives`, () => has(node, path), 45_000);
    const isShownAtAlpha = (text: string) =>
      until(text, async () => (await alpha.run("mesh", "status")).includes(text));
    const refusal = async () => {
      const { err } = await beta.try("mkdir", "/data/refused");
      return err && err + (await beta.try("why", "/data/refused")).out;
    };
    const big = `${lab.network.folder}/big`;
    await Deno.writeFile(big, randomBytes(BIG_BYTES));
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    await alpha.run("put", big, "/data/big");
    await alpha.run("share", "data");

    await t.step("a first copy shows its bytes and rate, and can be paused", async () => {
      await apply(alpha, "mesh: {bytesPerSecond: 50000}\n");
      await apply(beta, "subscriptions:\n  - {volume: data}\n");
      const running = /data +receiving from alpha +[\d.]+ [kM]B so far, [\d.]+ kB\/s/;
      await until(
        "the transfer is shown",
        async () => running.test(await beta.run("mesh", "status")),
        30_000,
      );
      await beta.run("mesh", "pause", "data");
      assert.match(await beta.run("mesh", "status"), /paused before its first copy was complete/);
      assert.match(await Deno.readTextFile(`${beta.home}/lux9.yaml`), /\{volume: data, paused: true\}/);
      // At the limit, the rest would not arrive in time.
      await apply(alpha, "mesh: {bytesPerSecond: 50000, limitLan: false}\n");
      await until(
        "nothing flows",
        async () => (await hereAt(beta))!.transfers![0].received.bytesPerSecond === 0,
      );
      assert.equal((await hereAt(beta))?.state, "arriving");
      assert.match(await apply(beta, "subscriptions:\n  - {volume: data}\n"), /paused false/);
      await until("the copy is whole", async () => (await hereAt(beta))?.state === "whole", 45_000);
      assert.ok((await hereAt(beta))!.transfers![0].received.bytes > BIG_BYTES);
      assert.match(
        await alpha.run("cat", "/mesh/metrics"),
        /^lux9_mesh_volume_transfer_bytes_total\{volume="data",peer="beta",direction="sent"\} \d{7}$/m,
      );
      await apply(beta, "");
    });

    await t.step("both modes outlive a restart, and an earlier change is still sent", async () => {
      await beta.run("mesh", "pause", "data");
      await beta.run("mkdir", "/data/from-beta");
      await alpha.run("mkdir", "/data/from-alpha");
      await beta.run("subscribe", "data", "--receive-only");
      await beta.stop();
      await beta.start();
      assert.match(await refusal(), /receive-only/);
      await lab.allMeet(30_000);
      await until("the copy is open", async () => (await hereAt(beta))?.state === "whole");
      assert.match(await beta.run("mesh", "status"), /\/data paused, .*receive-only/);
      assert.deepEqual(
        [await has(alpha, "/data/from-beta"), await has(beta, "/data/from-alpha")],
        [false, false],
      );
      await isShownAtAlpha("beta has paused it");
      await beta.run("mesh", "resume", "data");
      await arrives(beta, "/data/from-alpha");
      await arrives(alpha, "/data/from-beta");
      await isShownAtAlpha("receive-only on beta");
      await beta.run("snapshot", "create", "data", "kept");
    });

    await t.step("a mode that cannot be saved does not take effect", async () => {
      const obstacle = `${beta.home}/mesh/settings.json.new`;
      await Deno.mkdir(obstacle);
      assert.match((await beta.try("subscribe", "data", "--no-receive-only")).err, /cannot be written/);
      await Deno.remove(obstacle);
      assert.match(await refusal(), /receive-only/);
    });

    await t.step("a copy accepts changes again when told to, and when it is on its own", async () => {
      await beta.run("subscribe", "data", "--no-receive-only");
      await beta.run("mkdir", "/data/again");
      await apply(beta, "subscriptions:\n  - {volume: data, receiveOnly: true}\n");
      await until("the declaration holds", async () => (await hereAt(beta))?.isReceiveOnly === true);
      assert.match(await refusal(), /receive-only/);
      await alpha.run("unshare", "data");
      await until("it is writable", async () => await refusal() === "");
    });
  },
);
