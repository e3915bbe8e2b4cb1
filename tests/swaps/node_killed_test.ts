import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { askServers } from "../../faces/client/control/mod.ts";
import { counterSource } from "../../services/hosting/swap/testing/counter.ts";
import { inFolder } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";

Deno.test("a node that is killed in a swap starts the old version, and one killed in probation goes on with that", () =>
  inFolder(async (home) => {
    await using stack = new AsyncDisposableStack();
    let node = stack.use(await TestNode.start({ home }));
    let tree = stack.use(await Tree.dial(node.socket));
    async function killAndStart(): Promise<void> {
      await node.stop("SIGKILL");
      node = stack.use(await TestNode.start({ home }));
      tree = stack.use(await Tree.dial(node.socket));
    }
    const read = async (path: string) => new TextDecoder().decode(await tree.readFile(path));
    const status = async () => JSON.parse(await read("/proc/c/status.json"));
    function order(verb: string, version: string, more = "", entry = {}) {
      Deno.writeTextFileSync(`${home}/c.ts`, counterSource(version, { isDurable: true, more }));
      return askServers(tree, [verb, "c", JSON.stringify({ module: `${home}/c.ts`, ...entry })]);
    }

    await order("add", "one", "", { at: "/c" });
    await tree.writeFile("/c/add", "x");
    order("swap", "never", "return new Promise(() => {});").catch(() => {});
    await until("the old version has stopped", async () => (await status()).swap === "switch");
    await killAndStart();
    assert.deepEqual([await read("/c/version"), await read("/c/count")], ["one", "1"]);

    await order("swap", "two", "", { probation: 600 });
    await tree.writeFile("/c/add", "x");
    await killAndStart();
    assert.deepEqual([await read("/c/version"), await read("/c/count")], ["two", "2"]);
    assert.match(await read("/proc/c/history"), / swapped /);
    assert.ok((await status()).probationSeconds > 100);
    Deno.kill((await status()).pid, "SIGKILL");
    await until("the old version is back", async () => await read("/c/version").catch(() => {}) === "one");
    assert.equal(await read("/c/count"), "2");
  }));
