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
const newMember = (at: string) => `  - {at: ${at}, bind: /n/beta/data, order: after, skipAway: true}\n`;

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
    const advice = /lux9 (bind -a --skip-away \/n\/beta\/data \/data)/.exec(
      (await alpha.try("ls", "/data")).err,
    );
    await alpha.run(...advice![1].split(" "));
    await alpha.run("mkdir", "/photos/here/below");
    assert.equal(await alpha.run("ls", "/data"), "");

    // A new member may be away only with the option, and only if its node is known.
    assert.notEqual((await alpha.try("bind", "-a", "/n/beta/data", "/new")).code, 0);
    assert.notEqual((await alpha.try("bind", "-a", "-s", "/n/gamma/data", "/new")).code, 0);
    for (const entry of ["bind: /n/beta/data", "bind: /n/gamma/data, skipAway: true"]) {
      await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, `${MOUNTS}  - {at: /new, ${entry}}\n`);
      assert.notEqual((await alpha.try("apply")).code, 0, entry);
    }
    await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, MOUNTS + newMember("/applied"));
    await alpha.run("apply");
    assert.match(
      (await alpha.try("mkdir", "/photos/there")).err,
      /cannot change while \/n\/beta\/data is away/,
    );
    assert.equal(await alpha.run("ls", "/photos"), "here/\n");

    await alpha.stop();
    const plain = "  - {at: /plain, bind: /n/beta/data}\n";
    await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, MOUNTS + newMember("/started") + plain);
    await assert.rejects(alpha.start(), /No node has shown \/n\/beta\/data .* skipAway: true/);
    await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, MOUNTS + newMember("/started"));
    await alpha.start();
    await alpha.run("mkdir", "/data/own");
    await alpha.run("bind", "/data", "/bound");
    await alpha.run("bind", "-b", "-s", "/n/beta/data", "/bound");
    assert.match((await alpha.try("mkdir", "/bound/own/new")).err, /is away.*outside the union, \/data\/own/);
    await Deno.writeTextFile(
      `${alpha.home}/lux9.yaml`,
      MOUNTS + newMember("/started") + newMember("/applied"),
    );
    await alpha.run("apply");
    assert.equal(await alpha.run("ls", "/photos"), "");
    await beta.start();
    for (const path of ["/photos", "/started", "/applied"]) await lists(path, "there/\n");
    await lists("/bound", "own/\nthere/\n");
    await alpha.run("mkdir", "/bound/own/new");

    // Without the option, a start takes a new member whose node answers.
    await alpha.stop();
    await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, MOUNTS + plain);
    await alpha.start();
    await lists("/plain", "there/\n");

    // A member is also away while its node is up, if its folder has gone or access to it has been withdrawn.
    await using stack = new AsyncDisposableStack();
    const top = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
    const served = `${top}/docs`;
    await Deno.mkdir(`${served}/far`, { recursive: true });
    await beta.run("serve", served, "/docs", "--allow", "alpha", "--write");
    await lists("/n/beta/docs", "far/\n");
    await alpha.run("bind", "-s", "/n/beta/docs", "/docs");
    await alpha.run("bind", "-a", "/data/own", "/docs");
    const isAway = async () => {
      await lists("/docs", "new/\n");
      assert.match((await alpha.try("mkdir", "/docs/new/x")).err, /while \/n\/beta\/docs is away/);
    };
    await Deno.rename(served, `${served}-moved`);
    await isAway();
    assert.match(
      (await beta.try("put", `${beta.home}/lux9.yaml`, "/docs/file")).err,
      /\/docs leads to a folder that is missing/,
    );
    await Deno.rename(`${served}-moved`, served);
    await lists("/docs", "far/\nnew/\n");

    // A replaced folder is found again, but not an empty one, which an unmounted disk leaves too.
    await Deno.mkdir(`${served}/far/old`);
    await alpha.run("bind", "-s", "/n/beta/docs/far", "/site");
    await alpha.run("bind", "-a", "/data/own", "/site");
    await Deno.rename(`${served}/far`, `${top}/old`);
    await Deno.mkdir(`${served}/far`);
    await lists("/site", "new/\n");
    assert.match((await alpha.try("mkdir", "/site/new/x")).err, /is away/);
    await Deno.mkdir(`${served}/far/fresh`);
    await lists("/site", "fresh/\nnew/\n");
    await alpha.run("mkdir", "/site/new/y");

    await beta.run("mesh", "deny", "alpha", "/docs");
    await isAway();
    // Now the member's top only leads to an export, and says of all other names that they are missing.
    await beta.run("mesh", "allow", "alpha", "/docs/far");
    await lists("/docs", "far/\nnew/\n");
    assert.match((await alpha.try("mkdir", "/docs/new/x")).err, /while \/n\/beta\/docs cannot be searched/);
  },
);
