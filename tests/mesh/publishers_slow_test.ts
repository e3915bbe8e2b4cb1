/** `translator install --mesh` and `trust` between real nodes, whose hosts reach no package registry. alpha publishes. */
import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync } from "node:fs";
import { galleryFolder } from "../../translators/gallery/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab, type LabNode } from "./lab.ts";
import { networkMissing } from "./network.ts";

const WAIT_MS = 30_000;

interopTest("translators reach the nodes that trust their publisher", await networkMissing(), async (t) => {
  await using lab = await Lab.meshed(["beta", "alpha"]);
  const [beta, alpha] = lab.nodes;
  const folder = `${lab.network.folder}/source`;
  Deno.mkdirSync(folder);
  const moduleOn = (node: LabNode, name: string) => `${node.home}/translators/${name}/module.wasm`;
  const publish = (...words: string[]) => alpha.run("translator", "install", "--mesh", ...words);
  const refusal = async (node: LabNode, ...words: string[]) => (await node.try("translator", ...words)).err;
  const head = galleryFolder("head");
  const wc = galleryFolder("wc");
  function shout(code: string): Promise<string> {
    Deno.writeTextFileSync(`${folder}/shout.ts`, `export default (input: Lux9.Input) => ${code};\n`);
    return publish(`${folder}/shout.ts`);
  }
  Deno.writeTextFileSync(`${lab.network.folder}/a`, "hello");
  await beta.run("put", `${lab.network.folder}/a`, "/data/a");

  await t.step("one file arrives after consent, and a new version by the same command", async () => {
    assert.match(await shout("input.text().toUpperCase()"), /beta: .*lux9 translator trust alpha/);
    assert.deepEqual(readdirSync(folder), ["shout.ts"]);
    assert.ok(!existsSync(moduleOn(beta, "shout")));
    assert.match(await beta.run("translator", "trust", "alpha"), /shout: installed/);
    assert.equal(await beta.run("cat", "/x/shout/data/a"), "HELLO");
    assert.match(await shout("input.text() + '!'"), /beta: installed/);
    assert.equal(await beta.run("cat", "/x/shout/data/a"), "hello!");
    assert.match(await refusal(beta, "rm", "shout"), /comes from alpha/);
  });

  await t.step("built-in and local names stay, and the difference is reported", async () => {
    assert.match(await refusal(alpha, "install", "--mesh", head, "--name", "wc"), /wc is built in/);
    assert.ok(!existsSync(moduleOn(alpha, "wc")));
    await publish(wc, "--name", "mine");
    await beta.run("translator", "install", head, "--name", "mine");
    const refused = await alpha.try("translator", "install", "--mesh", wc, "--name", "mine");
    assert.equal(refused.code, 1);
    assert.match(refused.out, /beta: not installed: the node's own mine stays/);
    assert.match(await beta.run("explain", "/x/mine/data/a"), /alpha has a different version of mine/);
    const advice = await alpha.run("advise");
    assert.match(advice, /beta has a different version of mine/);
    assert.doesNotMatch(advice, /shout/);
  });

  await t.step("permissions need approval, and a withdrawal removes the module", async () => {
    cpSync(`${head}/module.wasm`, `${folder}/module.wasm`);
    Deno.writeTextFileSync(`${folder}/manifest.yaml`, "name: nosy\ncapabilities: [{read: /data}]\n");
    assert.match(await publish(folder), /lux9 translator allow nosy on beta/);
    assert.deepEqual(JSON.parse(await beta.run("cat", "/translators/nosy/status.json")).grants, []);
    await alpha.run("translator", "rm", "nosy", "--mesh");
    assert.ok(!existsSync(moduleOn(beta, "nosy")));
  });

  await t.step("untrust removes them, and a node that was away takes the trust from lux9.yaml", async () => {
    await beta.run("translator", "untrust", "alpha");
    assert.deepEqual(
      readdirSync(`${beta.home}/translators`).filter((name) => existsSync(moduleOn(beta, name))),
      ["mine"],
    );
    await beta.stop();
    assert.match(await publish(head, "--name", "late"), /beta: away/);
    Deno.writeTextFileSync(`${beta.home}/lux9.yaml`, "\ntranslatorsFrom: [alpha]\n", { append: true });
    await beta.start();
    await until(
      "the modules",
      () => ["late", "shout"].every((name) => existsSync(moduleOn(beta, name))),
      WAIT_MS,
    );
  });

  await t.step("a revocation ends the trust, and keeps a module that the owner wrote over", async () => {
    cpSync(`${wc}/module.wasm`, moduleOn(beta, "late"));
    assert.match(
      (await beta.try("mesh", "revoke", "alpha")).err,
      /removes the translators that came from alpha/,
    );
    await until(
      "the edit",
      () => !Deno.readTextFileSync(`${beta.home}/lux9.yaml`).includes("translatorsFrom"),
      WAIT_MS,
    );
    assert.deepEqual(["shout", "late", "mine"].map((name) => existsSync(moduleOn(beta, name))), [
      false,
      true,
      true,
    ]);
  });
});
