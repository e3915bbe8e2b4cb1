import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { basename } from "node:path";
import { O } from "../../9p/mod.ts";
import { newsFrom } from "../../state/testing/folder_exchange.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { verify } from "../../state/worker/mod.ts";
import { type Child, children } from "../../lib/supervisor/mod.ts";
import { amount } from "../../tests/support/form.ts";
import { until } from "../../tests/support/slowness.ts";
import {
  call,
  change,
  dump,
  file,
  get,
  now,
  numbers,
  put,
  rewrite,
  walk,
  withVolume,
} from "./testing/fixture.ts";
import { withPair } from "./testing/pair.ts";
import { sleep } from "../../tests/support/process.ts";

const childOf = (store: VolumeStore) => children.get(`state-${basename(store.folder)}`)!;
const runs = (child: Child) => until("the Worker runs", () => child.state.phase.name === "running", 60_000);

/** Like a kill, but without the back-off. */
async function restart(child: Child): Promise<void> {
  child.send("restart");
  await child.stopped();
}

function descriptorsIn(folder: string): number {
  return [...Deno.readDirSync("/proc/self/fd")].filter(({ name }) => {
    try {
      return Deno.readLinkSync(`/proc/self/fd/${name}`).startsWith(folder);
    } catch {
      return false;
    }
  }).length;
}

Deno.test("a Worker that is killed in mid-transaction loses nothing, and leaves no descriptor", async () => {
  const below = numbers(1);
  const large = randomBytes(8 << 20);
  let shown = [""];
  let folder = "";
  await withVolume(async (server, root, store) => {
    const child = childOf(store);
    folder = store.folder;
    const { node, handle } = now(server.create(root, "open", file, O.RDWR, call));
    server.hold(node);
    const counts: number[] = [];
    for (let round = 0; round < amount(4, 60); round++) {
      for (let i = 0; i < 400; i++) put(server, root, `${round}-${i}`, `${round} ${i}`);
      now(server.write(node, handle, 0, large.subarray(round), call));
      const caughtUp = round % 2 === 1 ? store.snapshot(`s${round}`, "me") : store.caughtUp();
      await sleep(below(150));
      await restart(child);
      await caughtUp;
      await runs(child);
      const read = new Uint8Array(large.length - round);
      assert.equal(server.read(node, handle, 0, read, call), read.length);
      assert.ok(large.subarray(round).equals(read));
      assert.equal(get(server, walk(server, root, `${round}-399`)), `${round} 399`);
      child.send("stop");
      await child.stopped();
      counts.push(descriptorsIn(`${folder}/index`));
      child.send("start");
      await runs(child);
    }
    assert.equal(Math.max(...counts), counts[0]);
    now(server.close(node, handle, call));
    server.remove(node, call);
    server.drop(node);
    shown = dump(server, root);
  }, (server, root, store) => {
    assert.deepEqual(dump(server, root), shown);
    assert.deepEqual(verify(store.folder).problems, []);
  }, { onTrouble: (message) => assert.match(message, /on request|it is stopped/) });
  assert.equal(descriptorsIn(folder), 0);
});

Deno.test("after an uncaught error, requests to the Worker fail, and changes go on", async () => {
  await withVolume(
    async (server, root, store) => {
      const child = childOf(store);
      const exchange = await store.exchange();
      store.state.worker!.postMessage(null);
      put(server, root, "during", "text");
      await assert.rejects(
        async () => await exchange.read(1, call.signal),
        /Worker ended \(Uncaught TypeError/,
      );
      assert.equal(store.behind(), undefined);
      await store.snapshot("after", "me");
      assert.equal(child.state.restarts, 1);
      assert.match(child.state.death!.reason, /^Uncaught TypeError/);

      // In a crash loop, waiters get the reason instead of hanging.
      while (child.lastError === undefined) {
        await runs(child);
        const { death } = child.state;
        store.state.worker!.postMessage(null);
        await until("it has died", () => child.state.death !== death, 60_000);
      }
      assert.throws(() => store.behind(), /no changes until its Worker starts: Uncaught TypeError/);
      await runs(child);
      assert.equal(store.behind(), undefined);

      child.send("stop");
      await child.stopped();
      assert.throws(() => store.behind(), /it is stopped; write start to \/proc\/state-.*\/ctl/);
      assert.equal(get(server, walk(server, root, "during")), "text");
      child.send("start");
      await runs(child);
      await store.collect();

      const { restarts, death } = child.state;
      await until("it rests", () => (store.state.rest(), child.state.phase.name === "resting"));
      await store.snapshot("awake", "me");
      assert.deepEqual([child.state.restarts, child.state.death], [restarts, death]);
    },
    undefined,
    { onTrouble: () => {} },
  );
});

Deno.test("changes of another copy are shown although the Worker died while it took them in", async () => {
  const below = numbers(2);
  await withPair(({ server, root }) => void put(server, root, "f", "old"), async ({ a, b, receive }) => {
    Object.assign(a.store.options, { onTrouble: (message: string) => assert.match(message, /on request/) });
    const child = childOf(a.store);
    await receive(a, b);
    const held = walk(a.server, a.root, "f");
    a.server.hold(held);
    for (let round = 0; round < amount(4, 60); round++) {
      dump(a.server, a.root);
      if (round === 0) rewrite(b.server, walk(b.server, b.root, "f"), "new");
      else for (let i = 0; i < 20; i++) change(b.server, b.root, below, []);
      await b.store.caughtUp();
      const received = a.store.receive(newsFrom(b.store.folder, a.store.folder)).catch(() => {});
      // The worst moment: the changes are committed, and the list of changed files is lost.
      const { worker } = a.store.state;
      const deliver = worker!.onmessage!.bind(worker!);
      const isCommitted = Promise.withResolvers<void>();
      if (round % 2 === 0) {
        worker!.onmessage = (event) =>
          ["received", "taken"].includes(event.data.kind) ? isCommitted.resolve() : deliver(event);
      }
      await (round % 2 === 0 ? isCommitted.promise : sleep(below(30)));
      await restart(child);
      await received;
      await runs(child);
      await until("the hold has ended", () => !a.store.isAhead && a.store.behind() === undefined);
      if (round % 2 === 1) await receive(a, b);
      assert.deepEqual(dump(a.server, a.root), dump(b.server, b.root));
      if (round === 0) assert.equal(get(a.server, held), "new");
    }
    a.server.drop(held);
  });
});
