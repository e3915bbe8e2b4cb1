/** Every way of cutting a copy on demand off from its last source shows the guard's warning first. */
import assert from "node:assert/strict";
import { HttpRig } from "../http/rig.ts";
import { IS_SHORT } from "../support/form.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";

const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}';
const LOSS = /desk may have the only copy of contents of data, which become unreachable for laptop/;

Deno.test("the guard for the last copy warns beforehand", async (t) => {
  await using desk = await HttpRig.start({ yaml });
  await using laptop = await HttpRig.start({ yaml });
  const onDesk = ["--home", desk.node.home];
  const onLaptop = ["--home", laptop.node.home];
  async function printed(...words: string[]): Promise<string> {
    const { code, out, err } = await lux9(...words, ...onDesk);
    assert.equal(code, 0, err);
    return out + err;
  }
  const losses = (name: string) => desk.fetch(`/api/v1/mesh/members/${name}/losses`);
  await ok("mesh", "init", "home", "--name", "desk", ...onDesk);
  await ok("share", "data", ...onDesk);
  await ok("join", (await ok("invite", ...onDesk)).trim(), "--name", "laptop", ...onLaptop);

  await t.step("in the API", async () => {
    assert.deepEqual(await (await losses("laptop")).json(), { warnings: [] });
    assert.equal((await (await losses("nobody")).json()).code, "ENOENT");
    await ok("subscribe", "data", "--contents", "on-demand", ...onLaptop);
    await until(
      "the desk knows the laptop's choice",
      async () => LOSS.test(await (await losses("laptop")).text()),
    );
  });

  await t.step("of a policy", async () => {
    const draft = `${desk.node.home}/cut.yaml`;
    await Deno.writeTextFile(draft, 'rules: [{deny: sync, who: "node:laptop", path: /data}]');
    assert.match(await printed("policy", "test", draft), LOSS);
    assert.match(await printed("policy", "diff", draft), LOSS);
    assert.doesNotMatch(await printed("policy", "test"), LOSS);
    assert.match(await printed("put", draft, "/policies/"), LOSS);
  });

  await t.step("of a requirement", async () => {
    assert.match(await printed("share", "data", "--require", "tpm"), LOSS);
    assert.match(await printed("cat", "/log/errors"), /If laptop cannot attest as tpm/);
  });

  if (IS_SHORT) return;

  await t.step("of a revoked member that can still read the backup of an unshared volume", async () => {
    const usb = `${desk.node.home}/a/usb`;
    await Deno.mkdir(usb, { recursive: true });
    await printed("volume", "create", "diary");
    await printed("share", "diary");
    await printed("vault", "add", "diary", usb);
    assert.doesNotMatch(await (await losses("laptop")).text(), /can still read/);
    await printed("unshare", "diary");
    assert.match(await (await losses("laptop")).text(), /laptop can still read.*diary.*--new-key/);
    await printed("vault", "add", "diary", usb, "--new-key");
    assert.doesNotMatch(await (await losses("laptop")).text(), /can still read/);
  });

  await t.step("of volume rm on a stopped node", async () => {
    await desk.node.stop();
    assert.match(await printed("volume", "rm", "data", "--dry-run"), LOSS);
    assert.match(await printed("volume", "rm", "data", "--yes"), LOSS);
  });
});
