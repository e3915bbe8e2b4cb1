import assert from "node:assert/strict";
import { asOriginal, begun, meet, SHORT, shortened } from "../../../state/testing/meetings.ts";
import { copyFolder } from "../../../state/testing/folder_exchange.ts";
import { Volume } from "../../../state/testing/volume_client.ts";
import { until } from "../../../tests/support/slowness.ts";
import { connect, get, openNode } from "./testing/volumes.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";

const LOST = ["lost 1", "lost 2"];
const NEW = ["new 1", "new 2", "new 3"];

for (const order of [["restored", "peer"], ["peer", "restored"]]) {
  Deno.test(`nodes resolve a fork whose start the peer has pruned, if the ${order[0]} node leads`, () =>
    inFolder(async (folder) => {
      await begun(`${folder}/original`);
      for (const name of order) copyFolder(`${folder}/original`, `${folder}/${name}`);
      asOriginal(`${folder}/restored`);
      {
        await using original = await Volume.open(`${folder}/original`);
        await using restored = await Volume.open(`${folder}/restored`);
        await using peer = await Volume.open(`${folder}/peer`, SHORT);
        for (const name of LOST) await original.put(name, name);
        for (const name of NEW) await restored.put(name, name);
        await meet(original, peer);
        await shortened(peer);
      }
      await using stack = new AsyncDisposableStack();
      const nodes = await Promise.all(order.map((name, i) => openNode(`${folder}/${name}`, i + 1)));
      for (const { store } of nodes) stack.defer(() => store.close());
      connect(nodes, 0, 1);
      const haveAll = () =>
        nodes.every(({ store }) => [...LOST, ...NEW].every((name) => get(store, name) === name));
      await until("both have all files", haveAll, 120_000);
      assert.match(nodes.flatMap(({ troubles }) => troubles).join(), /rolled back/);
    }));
}
