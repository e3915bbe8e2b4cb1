import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { adminSocketOf } from "../../node/home/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";

interopTest(
  "only admins administer a node, and only with --remote-admin",
  await networkMissing(),
  async () => {
    await using lab = await Lab.start(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    const refused = await alpha.try("status", "--addr", "mesh!beta");
    assert.equal(refused.code, 3);
    assert.match(refused.err, /lux9 down && lux9 up --detach --remote-admin/);

    await alpha.stop();
    await alpha.start(["sh", "-c", 'exec "$@" --remote-admin', "sh"]);
    await lab.allMeet();
    assert.match((await beta.try("status", "--addr", "mesh!alpha")).err, /Only an admin of the mesh/);
    const isAdmin = async (name: string) =>
      (await beta.status()).members.some((one) => one.name === name && one.role === "admin");
    await alpha.run("mesh", "role", "beta", "admin");
    await until("beta knows its role", () => isAdmin("beta"));
    assert.match(await beta.run("mesh", "status", "--addr", "mesh!alpha"), /this node is alpha/);

    await using session = await Tree.dial({ net: "unix", path: adminSocketOf(beta.home, "alpha") });
    assert.match(await session.readText("/log/audit"), /"user":"node:beta","action":"administer"/);
    await alpha.run("mesh", "role", "beta", "member");
    await assert.rejects(session.readText("/status"));
  },
);
