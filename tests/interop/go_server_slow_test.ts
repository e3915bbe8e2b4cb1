/** A server on 9fans.net/go under a node's supervision: docs/examples/counter. */
import assert from "node:assert/strict";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { until } from "../support/slowness.ts";
import { mustRun, which } from "./command.ts";
import { interopTest } from "./interop_test_case.ts";

interopTest(
  "a server in Go is confined, restarted and swapped",
  which("go") ? undefined : "needs Go",
  async () => {
    await using node = await hostingNode();
    const program = `${node.home}/counter`;
    await mustRun("go", ["build", "-buildvcs=false", "-o", program, "."], {
      cwd: new URL("../../docs/examples/counter", import.meta.url).pathname,
      timeoutMs: 240_000,
    });
    const countOnce = async () => {
      await node.client.writeFile("/counter/count", "1");
      return await node.client.readText("/counter/count");
    };

    const { pid } = await node.order("add", "counter", { exec: [program], at: "/counter" });
    assert.deepEqual([await countOnce(), await countOnce()], ["1\n", "2\n"]);
    assert.deepEqual((await Array.fromAsync(node.client.list("/counter"))).map(({ name }) => name), [
      "count",
    ]);
    assert.match(await Deno.readTextFile(`/proc/${pid}/status`), /^Seccomp:\s+2$/m);

    Deno.kill(pid, "SIGKILL");
    await until("it is restarted", async () => (await node.status("counter")).restarts === 1);
    assert.equal(await countOnce(), "1\n");

    await node.order("swap", "counter", { exec: [program, "again"], probation: 0 });
    assert.equal(await countOnce(), "1\n");
    assert.match(await node.client.readText("/proc/counter/log"), /\| .*counting\n/);
  },
);
