/** Three nodes on one machine that become one mesh, as people type it. */
import assert from "node:assert/strict";
import type { MeshStatus } from "../../../services/mesh/mod.ts";
import { until } from "../../support/slowness.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";

/** Found by nobody else, and each at a port of its own. */
export const ON_LOOPBACK = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';
const NAMES = ["alpha", "beta", "gamma"] as const;

Deno.test("a mesh: founded, joined, shared, allowed, revoked, without a restart", async () => {
  await inFolder(async (folder) => {
    await using nodes = new AsyncDisposableStack();
    const home = (name: string) => `${folder}/${name}`;
    const on = (name: string, ...words: string[]) => ok(...words, "--home", home(name));
    const put = async (name: string, path: string, text: string) => {
      await Deno.writeTextFile(`${folder}/put`, text);
      await on(name, "put", `${folder}/put`, path);
    };
    const status = async (name: string): Promise<MeshStatus> =>
      JSON.parse(await on(name, "mesh", "status", "--json"));
    const reads = (name: string, path: string, text: string) =>
      until(`${name} reads ${path}`, async () => {
        const { out } = await lux9("cat", path, "--home", home(name));
        return out === text;
      }, 10_000);
    const start = async (name: string) =>
      void nodes.use(await TestNode.start({ home: home(name), yaml: ON_LOOPBACK, data: "volume" }));
    for (const name of NAMES) await Deno.mkdir(home(name));
    for (const name of ["alpha", "beta"]) await start(name);

    assert.match((await lux9("mesh", "status", "--home", home("alpha"))).err, /in no mesh: lux9 mesh init/);
    assert.match(await on("alpha", "mesh", "init", "lab", "--name", "alpha"), /Recovery key/);
    const line = (await on("alpha", "invite", "--uses", "2")).trim();
    assert.match(await on("beta", "join", line, "--name", "beta"), /Joined the mesh lab as beta/);
    await Deno.writeTextFile(`${home("gamma")}/lux9.yaml`, ON_LOOPBACK);
    assert.match(await on("gamma", "join", line, "--name", "gamma"), /lux9 up starts the node/);
    await start("gamma");
    const again = await lux9("join", line, "--home", home("beta"));
    assert.match(again.err, /in the mesh lab already\. If this machine is a clone/);
    await until("all see each other", async () => {
      const seen = await Promise.all(NAMES.map(status));
      return seen.every(({ members }) => members.filter(({ way }) => way === "direct").length === 2);
    }, 10_000);

    await put("alpha", "/data/first", "of alpha");
    await on("alpha", "share", "data");
    await until("beta hears of it", async () => (await status("beta")).volumes.length === 1);
    assert.match(await on("beta", "subscribe", "data"), /is at \/data/);
    await on("gamma", "subscribe", "data", "--as", "team");
    await reads("gamma", "/vol/team/first", "of alpha");
    await put("beta", "/data/second", "of beta");
    await reads("alpha", "/data/second", "of beta");
    await reads("gamma", "/vol/team/second", "of beta");

    assert.notEqual((await lux9("ls", "/n/alpha/data", "--home", home("beta"))).code, 0);
    await on("alpha", "mesh", "allow", "beta", "/data");
    assert.match(await on("beta", "ls", "/n/alpha/data"), /first\nsecond/);
    assert.notEqual((await lux9("ls", "/n/alpha/data", "--home", home("gamma"))).code, 0);

    await on("alpha", "mesh", "revoke", "beta");
    await until(
      "beta is cut off",
      async () => (await status("beta")).members.every(({ way }) => way !== "direct"),
    );
    assert.notEqual((await lux9("ls", "/n/alpha/data", "--home", home("beta"))).code, 0);
    await until("beta knows why", async () => (await status("beta")).state === "removed", 15_000);
    assert.match(await on("beta", "why", "/mesh"), /alpha has removed this node/);
    await put("alpha", "/data/third", "after");
    await reads("gamma", "/vol/team/third", "after");
    await on("gamma", "mesh", "pause");
    await put("gamma", "/vol/team/fourth", "only here");
    const dropped = await lux9("unsubscribe", "data", "--drop", "--home", home("gamma"));
    assert.match(dropped.err, /No other node is known to have all changes/);
    await on("gamma", "mesh", "resume");
    await reads("alpha", "/data/fourth", "only here");
    await on("gamma", "unsubscribe", "data", "--drop");
    assert.notEqual((await lux9("cat", "/data/third", "--home", home("beta"))).code, 0);
    const rejoined = await lux9(
      "join",
      (await on("alpha", "invite")).trim(),
      "--name",
      "beta",
      "--home",
      home("beta"),
    );
    assert.match(rejoined.out + rejoined.err, /as beta-2:.*lux9 invite --replace beta passes it on/s);
  });
});

Deno.test("the commands of a mesh work on a home without a node", async () => {
  await inFolder(async (home) => {
    await Deno.writeTextFile(`${home}/lux9.yaml`, ON_LOOPBACK);
    const here = (...words: string[]) => ok(...words, "--home", home);
    await using alpha = await TestNode.start({ yaml: ON_LOOPBACK, data: "volume" });
    const there = (...words: string[]) => ok(...words, "--home", alpha.home);
    await there("mesh", "init", "lab", "--name", "alpha");
    await there("put", `${home}/lux9.yaml`, "/data/note");
    await there("share", "data");
    // A share that cannot succeed copies nothing, so that the corrected command works.
    await Deno.mkdir(`${home}/docs`);
    await Deno.symlink("docs", `${home}/link`);
    for (const words of [[`${home}/docs`, "--with", "nobody"], [`${home}/none`], [`${home}/lux9.yaml`]]) {
      assert.equal((await lux9("share", ...words, "--home", alpha.home)).code, 1);
    }
    assert.equal(JSON.parse(await there("volume", "ls", "--json")).length, 1);
    assert.match(await there("share", `${home}/link`), /volume link is shared/);
    await here("join", await there("invite", "--role", "admin"), "--name", "beta");
    assert.match(await here("subscribe", "data"), /is at \/data/);
    await here("mesh", "allow", "alpha", "/data");
    const { out, err } = await lux9("invite", "--home", home);
    assert.match(out, /^lux9a\w+\n$/);
    assert.match(err, /see lux9 mesh netcheck[^]*ran only for this command/);
    await using _beta = await TestNode.start({ home, data: "volume" });
    const read = () => lux9("cat", "/n/beta/data/note", "--home", alpha.home);
    await until("alpha reads at beta", async () => (await read()).out === ON_LOOPBACK, 20_000);
  });
});
