/** The findings of a mesh are caused, and then cured by their own commands. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";
import { follow, found, gone, idsOf } from "./remedies.ts";

const ON_LOOPBACK = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';

Deno.test("advice leads a mesh to a second copy and three voters", (t) =>
  inFolder(async (folder) => {
    await using stack = new AsyncDisposableStack();
    const homeOf = (name: string) => `${folder}/${name}`;
    const on = (name: string, ...words: string[]) => ok(...words, "--home", homeOf(name));
    async function start(name: string, invitation?: string): Promise<Tree> {
      await Deno.mkdir(homeOf(name));
      const node = stack.use(await TestNode.start({ home: homeOf(name), yaml: ON_LOOPBACK, data: "volume" }));
      await on(name, ...invitation ? ["join", invitation.trim()] : ["mesh", "init", "lab"], "--name", name);
      return stack.use(await Tree.dial(node.socket));
    }
    const alpha = await start("alpha");
    const beta = await start("beta", await on("alpha", "invite"));
    assert.deepEqual([await idsOf(alpha), await idsOf(beta)], [[], []]);

    await alpha.writeFile("/data/plan", "one copy");
    await follow(await found(alpha, "only-copy:data"), homeOf("alpha"));
    const shared = await found(alpha, "only-copy:data", ({ remedy }) => remedy.on === "beta");
    await until(
      "beta hears of the volume",
      async () => JSON.parse(await beta.readText("/mesh/status.json")).volumes.length === 1,
      30_000,
    );
    await follow(shared, homeOf("beta"));
    await gone(alpha, shared.id);

    await alpha.writeFile("/agreed/first", "used");
    await start("gamma", await follow(await found(alpha, "lone-voter"), homeOf("alpha")));
    await follow(
      await found(alpha, "lone-voter", ({ remedy }) => remedy.argv.includes("add")),
      homeOf("alpha"),
    );
    await gone(beta, "lone-voter");
    assert.deepEqual([await idsOf(alpha), await idsOf(beta)], [[], []]);

    await t.step("after unshare, a member's copy counts only once lux9 sync has met it", async () => {
      await on("alpha", "unshare", "data");
      assert.deepEqual(await idsOf(alpha), ["only-copy:data"]);
      await found(beta, "only-copy:data");
      await on("alpha", "sync", homeOf("beta"));
      await gone(alpha, "only-copy:data");
    });
  }));
