import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab } from "./lab.ts";
import { networkMissing } from "./network.ts";

const WAIT_MS = 30_000;
const MOUNTS = `mounts:
  - {at: /photos, mem: {}, create: true}
  - {at: /photos, bind: /n/beta/data, order: after, skipAway: true}
`;

interopTest(
  "a union with another node's folder, while that node is off",
  await networkMissing({}),
  async () => {
    await using lab = await Lab.start(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    await lab.allMeet(WAIT_MS);
    assert.match((await alpha.try("ls", "/n/beta")).err, /run on beta: lux9 mesh allow alpha PATH/);
    await beta.run("mkdir", "/data/there");
    await beta.run("mesh", "allow", "alpha", "/data");
    const lists = (path: string, names: string) =>
      until(`${path} lists ${names}`, async () => (await alpha.try("ls", path)).out === names, WAIT_MS);
    await lists("/n/beta", "data/\n");

    await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, MOUNTS);
    await alpha.run("apply");
    await alpha.run("bind", "-a", "/n/beta/data", "/data");
    assert.match(await alpha.run("ns"), /^mount -c mem \/photos\nmount -as \/n\/beta\/data \/photos$/m);
    await lists("/photos", "there/\n");
    await alpha.run("mkdir", "/photos/here");

    await beta.stop();
    await until("the plain union fails", async () => (await alpha.try("ls", "/data")).code !== 0, WAIT_MS);
    assert.match((await alpha.try("ls", "/data")).err, /\/n\/beta\/data.*--skip-away/);
    await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, `${MOUNTS}  - {at: /other, mem: {}}\n`);
    await alpha.run("apply");
    assert.match(
      (await alpha.try("mkdir", "/photos/there")).err,
      /cannot change while \/n\/beta\/data is away/,
    );
    assert.equal(await alpha.run("ls", "/photos"), "here/\n");

    await alpha.stop();
    await alpha.start();
    assert.equal(await alpha.run("ls", "/photos"), "");
    await beta.start();
    await lists("/photos", "there/\n");
  },
);
