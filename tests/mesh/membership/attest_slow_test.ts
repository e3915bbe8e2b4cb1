import assert from "node:assert/strict";
import { interopTest } from "../../interop/interop_test_case.ts";
import { startSwtpm, SWTPM_MISSING } from "../../interop/swtpm.ts";
import { until } from "../../support/slowness.ts";
import { Lab, type LabNode } from "../lab.ts";
import { networkMissing } from "../network.ts";

const WAIT_MS = 45_000;
const missing = SWTPM_MISSING ?? await networkMissing();

const reads = (node: LabNode, path: string) =>
  node.node.asOwner((client) => client.get(client.root, ...path.split("/"))).then(() => true, () => false);

interopTest("required levels", missing, async (t) => {
  await using lab = await Lab.start(["alpha", "beta"]);
  const [alpha, beta] = lab.nodes;
  const { folder } = lab.network;
  await using own = await startSwtpm(`${folder}/own-tpm`);
  await using other = await startSwtpm(`${folder}/other-tpm`);
  const useTpm = (path: string) => Deno.writeTextFile(`${beta.home}/lux9.yaml`, `mesh: {tpm: ${path}}\n`);
  const put = async (name: string) => {
    await Deno.writeTextFile(`${folder}/${name}`, name);
    await alpha.run("put", `${folder}/${name}`, `/data/${name}`);
  };
  const refusal = async (node: LabNode, ...words: string[]) => {
    const { code, err } = await node.try(...words);
    assert.equal(code, 1, err);
    return err;
  };
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  const line = (await alpha.run("invite")).trim();

  await t.step("a TPM that does not answer fails the join, and leaves the invitation", async () => {
    await useTpm(`${folder}/none`);
    await beta.run("apply");
    assert.match(await refusal(beta, "join", line, "--name", "beta"), /gave no quote/);
    await Deno.writeTextFile(`${beta.home}/lux9.yaml`, "{}");
    await beta.run("apply");
    await beta.run("join", line, "--name", "beta");
    await lab.allMeet(WAIT_MS);
  });

  await t.step("an admin pins a member that joined earlier", async () => {
    await useTpm(own.path);
    await beta.run("apply");
    assert.match(await alpha.run("attest", "beta"), /level self-reported[^]*not pinned/);
    assert.match(await refusal(beta, "attest", "--pin"), /Only an admin/);
    assert.match(await alpha.run("attest", "beta", "--pin"), /level TPM[^]*pinned by alpha/);
  });

  await t.step("a member at the required level gets the share and the export", async () => {
    await put("first");
    await alpha.run("share", "data", "--require", "tpm", "--with", "beta");
    await alpha.run("mesh", "allow", "beta", "/data", "--require", "tpm");
    await lab.subscribe(beta);
    await until("beta has a copy", () => reads(beta, "data/first"), WAIT_MS);
    assert.ok(await reads(beta, "n/alpha/data/first"));
  });

  await t.step("the same home with another TPM gets nothing new, until that is pinned", async () => {
    await beta.stop("SIGKILL");
    await useTpm(other.path);
    await put("second");
    await beta.start();
    await until("alpha refuses", async () => {
      return (await alpha.status()).unattested?.filter(({ reason }) => /not by the pinned key/.test(reason))
        .length === 2;
    }, WAIT_MS);
    await until("beta reaches alpha", async () => await beta.wayTo("alpha") === "direct", WAIT_MS);
    // A status makes each end try an exchange.
    assert.match(await alpha.run("mesh", "status"), /beta does not get data, which requires the level tpm/);
    assert.match(await refusal(beta, "cat", "/n/alpha/data/first"), /No such file/);
    assert.ok(!await reads(beta, "data/second"));
    await alpha.run("attest", "beta", "--pin");
    await until("beta catches up", () => reads(beta, "data/second"), WAIT_MS);
    assert.ok(await reads(beta, "n/alpha/data/second"));
  });

  await t.step(
    "a member whose TPM fails loses its level, and is self-reported once it is unpinned",
    async () => {
      await other[Symbol.asyncDispose]();
      assert.match(await refusal(alpha, "attest", "beta"), /gave no quote/);
      assert.ok(!await reads(beta, "n/alpha/data/first"));
      assert.match(await alpha.run("attest", "beta", "--unpin"), /level self-reported/);
      await alpha.run("mesh", "allow", "beta", "/data", "--require", "self-reported");
      assert.ok(await reads(beta, "n/alpha/data/first"));
    },
  );
});
