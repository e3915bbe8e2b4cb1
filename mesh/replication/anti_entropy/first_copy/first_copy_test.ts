import assert from "node:assert/strict";
import { secretIn } from "../../../../state/identity/mod.ts";
import { copyKey } from "../../../../state/record/mod.ts";
import { VolumeStore } from "../../../../state/volume/mod.ts";
import { verify } from "../../../../state/worker/mod.ts";
import { slow } from "../../../../tests/support/form.ts";
import { until } from "../../../../tests/support/slowness.ts";
import { duplexPair } from "../../../../lib/io/duplex_pair.ts";
import { connect, get, keyOf, names, put, withNodes } from "../testing/volumes.ts";
import { refuseAsPaused } from "../wire/refuse_as_paused.ts";
import { firstCopy } from "./first_copy.ts";
import { noise } from "../../../../tests/support/noise.ts";

const NEW = { key: keyOf(99), name: "new" };

Deno.test("a peer without a replica gets a first copy, resumes it after a cut, and needs an admitted key", async () => {
  const allowed = new Set<string>();
  await withNodes(
    1,
    async ([{ store, copies }], [folder]) => {
      for (let i = 0; i < 20; i++) put(store, `file ${i}`, noise(400_000, i));
      await store.caughtUp();
      const target = `${folder}-new`;
      const keyFile = `${folder}-key`;
      const copy = async (cutAfter = Infinity) => {
        const [here, there] = duplexPair();
        void copies.meet(NEW, there);
        let bytes = 0;
        const stream = {
          ...here,
          async read(into: Uint8Array) {
            const count = await here.read(into);
            if ((bytes += count ?? 0) > cutAfter) return here.close(), null;
            return count;
          },
        };
        return { cloned: await firstCopy(stream, { folder: target, volume: copies.volume, keyFile }), bytes };
      };
      await assert.rejects(copy(), /does not allow this copy/);
      assert.ok(!names(store).includes("new"));
      allowed.add(keyIn(keyFile));
      await assert.rejects(copy(5_000_000), /incomplete/);
      const { cloned, bytes } = await copy();
      assert.equal(cloned.files, 22);
      assert.ok(bytes < 7_000_000, `${bytes} bytes came the second time`);
      assert.deepEqual(verify(target).problems, []);
      const other = await VolumeStore.open(target, { keyFile });
      assert.deepEqual(names(other), names(store));
      assert.equal(get(other, "file 7"), get(store, "file 7"));
      await other.close();
    },
    {},
    { mayAdmit: (peer, key) => peer.key === NEW.key && allowed.has(key) },
  );
});

slow.test("large contents of a first copy come from several peers at once, although one lies and one is away", async () => {
  await withNodes(
    2,
    async (nodes, [folder]) => {
      const [{ store, copies }, second] = nodes;
      connect(nodes, 0, 1);
      for (let i = 0; i < 26; i++) put(store, `file ${i}`, noise(1_000_000, i));
      await store.caughtUp();
      await until("both have all", () => second.store.index.heads() === store.index.heads(), 30_000);
      const refused: string[] = [];
      const holder = (node: number, isLiar = false) => ({
        bytes: 0,
        connect() {
          const [here, there] = duplexPair();
          void nodes[node].copies.meet(NEW, there);
          const read = async (into: Uint8Array) => {
            // A fast peer would bring everything before the others have begun.
            if (this.bytes > 3_000_000 && !isLiar) await until("all have answered", haveAnswered, 30_000);
            const count = await here.read(into);
            this.bytes += count ?? 0;
            if (isLiar && count! > 2000) into[1000] ^= 1;
            return count;
          };
          return Promise.resolve({ ...here, read });
        },
        onRefused: (reason: string) => void refused.push(reason),
      });
      const source = holder(0);
      const one = holder(0);
      const other = holder(1);
      const haveAnswered = (): boolean => refused.length > 0 && Math.min(one.bytes, other.bytes) > 500_000;
      const away = { connect: () => Promise.reject(new Error("away")), onRefused: assert.fail };
      const target = `${folder}-new`;
      const holders = [holder(1, true), one, other, away];
      const cloned = await firstCopy(await source.connect(), {
        folder: target,
        volume: copies.volume,
        holders,
      });
      assert.equal(cloned.damaged, 0);
      assert.match(refused.join(), /damaged chunk/);
      assert.deepEqual([source, one, other].map(({ bytes }) => bytes > 500_000), [false, true, true]);
      assert.deepEqual(verify(target).problems, []);
    },
    {},
    { mayAdmit: () => true },
  );
});

Deno.test("a first copy times out when its source sends only keep-alives", async () => {
  await withNodes(
    1,
    async ([{ store, copies }], [folder]) => {
      store.exchange = () => new Promise(() => {});
      const [here, there] = duplexPair();
      const met = copies.meet(NEW, there);
      const copy = firstCopy(here, { folder: `${folder}-new`, volume: copies.volume, stallMs: 2000 });
      await assert.rejects(copy, /made no progress/);
      await met;
    },
    {},
    { mayAdmit: () => true },
  );
});

Deno.test("a first copy says that its source has paused the volume", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-first-copy-" });
  try {
    const [here, there] = duplexPair();
    const refused = refuseAsPaused(there, "v");
    await assert.rejects(firstCopy(here, { folder: `${folder}/new`, volume: "v" }), /is paused there/);
    await refused;
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

function keyIn(file: string): string {
  const { publicKey } = copyKey(secretIn(file));
  return Array.from(publicKey, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
