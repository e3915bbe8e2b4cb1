/** Reports and commands follow a change through the folder and the copy of another node. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";

interopTest("from a folder to another node and its vault", await networkMissing(), async (t) => {
  await using lab = await Lab.meshed(["alpha", "beta"], { yaml: "mesh: {bytesPerSecond: 500000}\n" });
  const [alpha, beta] = lab.nodes;
  const [a, b, usb] = ["a", "b", "usb"].map((name) => `${lab.network.folder}/${name}-folder`);
  await alpha.run("folder", "add", a, "/data/docs");
  await beta.run("folder", "add", b, "/data/docs");
  await beta.run("vault", "add", "data", usb);
  const isEqual = async (node: LabNode) => (await node.status()).volumes[0].here!.isEqual!;
  async function refuses(node: LabNode, code: number, reason: RegExp, ...words: string[]): Promise<void> {
    const said = await node.try(...words);
    assert.equal(said.code, code, said.out + said.err);
    assert.match(said.err, reason);
  }

  await t.step("folder scan waits for the other node's folder, and for a slow transfer", async () => {
    const bytes = randomBytes(1_200_000);
    using open = Deno.createSync(`${a}/film`);
    open.writeSync(bytes);
    await beta.run("folder", "scan", b);
    assert.ok(bytes.equals(Deno.readFileSync(`${b}/film`)));
  });

  await t.step(
    "a folder that is not in sync ends equal on both nodes, and fails the other's vault",
    async () => {
      await until("both are equal", async () => await isEqual(alpha) && await isEqual(beta), 30_000);
      await alpha.run("folder", "pause", a);
      assert.deepEqual([await isEqual(alpha), await isEqual(beta)], [false, false]);
      assert.match(await beta.run("mesh", "status"), /a synced folder on alpha is paused/);
      assert.ok(!JSON.stringify(await alpha.status()).includes(a), "other users read the status");
      await refuses(beta, 1, /a synced folder on alpha is paused/, "vault", "sync");
    },
  );

  await alpha.run("folder", "rm", a);
  await beta.run("folder", "rm", b);
  await beta.run("folder", "retire", b);
  await beta.run("subscribe", "data", "--contents", "on-demand");

  await t.step("a vault that a copy on demand feeds lacks contents", async () => {
    Deno.writeFileSync(`${a}/photo`, randomBytes(200_000));
    await alpha.run("put", `${a}/photo`, "/data/photo");
    await refuses(beta, 1, /lacks contents/, "vault", "sync");
    await beta.run("get", "/data/photo", `${b}/photo`);
    await beta.run("vault", "sync");
  });

  await t.step("restore keeps a file whose earlier contents never arrived", async () => {
    for (const size of [300_001, 7]) {
      Deno.writeFileSync(`${a}/photo`, randomBytes(size));
      await alpha.run("put", `${a}/photo`, "/data/photo");
      const hasArrived = async () => (await beta.run("ls", "-l", "/data/photo")).includes(` ${size} `);
      await until("beta has the version", hasArrived, 30_000);
      await beta.run("snapshot", "create", "data", `size-${size}`);
    }
    await beta.run("get", "/data/photo", `${b}/photo`);
    await beta.run("mesh", "pause", "data");
    try {
      await refuses(beta, 1, /Nothing was restored/, "restore", "/data/photo");
      const restore = ["snapshot", "restore", "data", "size-300001"];
      await refuses(beta, 1, /Nothing was restored.*--force/s, ...restore, "photo");
      await beta.run("mv", "/data/photo", "/data/renamed");
      await refuses(beta, 1, /Nothing was restored/, ...restore);
      await beta.run(...restore, "--force");
      await beta.run("snapshot", "restore", "data", "size-7");
      await beta.run("get", "/data/photo", `${b}/photo`);
    } finally {
      await beta.run("mesh", "resume", "data");
    }
  });

  await t.step("advice remembers that a copy is on demand", async () => {
    await Promise.all([alpha.stop(), beta.stop()]);
    await alpha.start();
    await until(
      "the finding is there",
      async () => /only one copy.*beta fetches contents on demand/s.test(await alpha.run("advise")),
    );
  });
});
