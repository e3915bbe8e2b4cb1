import assert from "node:assert/strict";
import { posix } from "node:path";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab } from "./lab.ts";
import { networkMissing } from "./network.ts";

const WAIT_MS = 30_000;

interopTest("serve: what other nodes get of a served folder", await networkMissing({}), async (t) => {
  await using lab = await Lab.start(["alpha", "beta"]);
  const [alpha, beta] = lab.nodes;
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await lab.allMeet(WAIT_MS);

  await t.step("the node's data directory stays closed to them", async () => {
    const { dir, base } = posix.parse(alpha.home);
    await Deno.writeTextFile(`${dir}/beside`, "open");
    await Deno.writeTextFile(`${dir}/private`, "", { mode: 0o600 });
    await Deno.chmod(alpha.home, 0o700);
    const served = await alpha.try("serve", dir, "/above", "--allow", "beta");
    const named = served.out + served.err;
    assert.ok(named.includes("/above/private (mode") && !named.includes(`/above/${base}/ (mode`), named);
    const beside = async () => (await beta.try("cat", "/n/alpha/above/beside")).out === "open";
    await until("beta reads the folder", beside, WAIT_MS);
    const key = `/above/${base}/mesh/key`;
    assert.notEqual(await alpha.run("cat", key), "");
    const { out, err } = await beta.try("cat", `/n/alpha${key}`);
    assert.equal(out, "");
    assert.match(err, /Permission denied/);
    assert.match(await beta.run("ls", "/n/alpha/above"), /beside/);
  });

  await t.step("serve names the nodes that an earlier export lets in", async () => {
    await using stack = new AsyncDisposableStack();
    const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path));
    await alpha.run("mesh", "allow", "beta", "/old", "--write");
    assert.match(
      (await alpha.try("serve", folder, "/old")).err,
      /beta may read and change \/old, because .* lux9 mesh deny beta \/old/,
    );
    assert.doesNotMatch((await alpha.try("serve", folder, "/older")).err, /beta/);
    await alpha.run("mesh", "allow", "beta", "/again");
    assert.doesNotMatch((await alpha.try("serve", folder, "/again", "--allow", "beta")).err, /because/);
  });
});
