import assert from "node:assert/strict";
import { O, Tree } from "../../9p/mod.ts";
import { PAGE_BYTES } from "../../lib/pages/page.ts";
import { socketOf } from "../../node/home/mod.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { until } from "../support/slowness.ts";
import { pattern } from "./rig.ts";

const DATA = pattern(3 * PAGE_BYTES + 5);

function poolsMapped(): number {
  return Deno.readTextFileSync("/proc/self/maps").match(/memfd:lux9-pages/g)?.length ?? 0;
}

Deno.test("isolated servers exchange pages, each in a pool of its own, which ends with its process", async () => {
  const before = poolsMapped();
  {
    await using node = await hostingNode(
      "mounts: [{at: /m, mem: {}, isolated: true}, {at: /h, host: a, isolated: true}]",
    );
    await using tree = await Tree.dial(
      { net: "unix", path: socketOf(node.home) },
      { msize: PAGE_BYTES + 24 },
    );
    const pagesOf = async (name: string) => (await node.status(name)).pages;
    Deno.writeFileSync(`${node.home}/a/file`, new Uint8Array());
    for (const at of ["/m", "/h"]) {
      await tree.writeFile(`${at}/file`, DATA);
      assert.deepEqual(await tree.readFile(`${at}/file`), DATA);
    }
    assert.deepEqual(Deno.readFileSync(`${node.home}/a/file`), DATA);
    assert.equal(poolsMapped(), before + 2);
    const all = await Array.fromAsync(tree.list("/proc"), ({ name }) => node.status(name));
    const servers = all.filter(({ pages }) => pages !== undefined);
    assert.equal(servers.length, 2);
    for (const { pages: { pools, exchanged, refused } } of servers) {
      assert.deepEqual([pools, refused], [1, 0]);
      assert.ok(exchanged >= 6, `${exchanged}`);
    }

    // Requests whose pages a killed server holds are sent again, in pages of its successor.
    const { name, pid } = servers.find(({ name }) => name.endsWith("h"));
    await using file = await tree.open("/h/file", O.RDWR);
    Deno.kill(pid, "SIGSTOP");
    const other = pattern(PAGE_BYTES, 9);
    const requests = Promise.all([file.readBytes(0, PAGE_BYTES), file.write(PAGE_BYTES, other)]);
    await until("the server holds two pages", async () => (await pagesOf(name)).heldByServer === 2);
    Deno.kill(pid, "SIGKILL");
    assert.deepEqual(await requests, [DATA.subarray(0, PAGE_BYTES), PAGE_BYTES]);
    assert.deepEqual(await file.readBytes(PAGE_BYTES, PAGE_BYTES), other);
    await until("one pool is left, without memory", async () => {
      const { pools, heldByNode, heldByServer, residentBytes } = await pagesOf(name);
      return pools === 1 && heldByNode + heldByServer + residentBytes === 0;
    });
  }
  await until("no pool is mapped", () => poolsMapped() === before);
});
