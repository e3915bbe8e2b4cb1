import assert from "node:assert/strict";
import { Errno, errnoOf } from "../../9p/mod.ts";
import { carry } from "../testing/carry_exchange.ts";
import { Volume } from "../testing/volume_client.ts";
import { receiveClone, verify } from "../worker/mod.ts";
import { noise } from "../../tests/support/noise.ts";

/** Corrupts bytes at intervals throughout each pack, and near its end. A second call undoes it. */
function flip(folder: string): void {
  for (const { name } of Deno.readDirSync(`${folder}/packs`)) {
    const path = `${folder}/packs/${name}`;
    const bytes = Deno.readFileSync(path);
    for (let at = 20; at < bytes.length; at += 1_000_000) bytes[at] ^= 1;
    bytes[bytes.length - 50] ^= 1;
    Deno.writeFileSync(path, bytes);
  }
}

Deno.test("contents that no replica has are absent, not damaged, and arrive from any replica that has them", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-absent-" });
  try {
    {
      // In one pack, so that only the last list is at the end of one.
      await using a = await Volume.open(`${folder}/a`, { spoolAfterBytes: Infinity });
      await receiveClone(`${folder}/b`, await a.source());
      await a.put("small", noise(1000, 1));
      await a.put("large", noise(5_000_000, 2));
      await a.put("larger", noise(2_000_000, 3));
      await a.put("other", "x");
    }
    flip(`${folder}/a`);
    assert.match(verify(`${folder}/a`).problems.join(), /is damaged/);
    {
      await using a = await Volume.open(`${folder}/a`);
      await using b = await Volume.open(`${folder}/b`);
      const { b: event } = await carry(await a.store.exchange(), await b.store.exchange());
      assert.ok("ended" in event && event.ended?.kind === "done", JSON.stringify(event));
      assert.equal(event.summary.absent, 3);
      const { index } = b.store;
      for (const name of ["small", "large", "larger"]) {
        const { size, content } = index.node(index.edge(1, name)!.ino)!;
        assert.throws(
          () => b.store.openContent(content!).read(0, new Uint8Array(size)),
          (thrown: Error) =>
            errnoOf(thrown) === Errno.EIO && /is missing here: run lux9 sync with/.test(thrown.message),
        );
      }
    }
    // Collection and writes still work.
    {
      await using b = await Volume.open(`${folder}/b`);
      await b.store.collect();
      await b.put("new", "x");
    }
    const { problems, absent } = verify(`${folder}/b`);
    assert.deepEqual(problems, []);
    assert.ok(absent >= 6 && absent <= 7, `${absent} chunks`);
    flip(`${folder}/a`);
    await using a = await Volume.open(`${folder}/a`);
    await using b = await Volume.open(`${folder}/b`);
    const { b: event } = await carry(await a.store.exchange(), await b.store.exchange());
    assert.ok("summary" in event && event.summary.received.chunks >= absent, JSON.stringify(event));
    assert.deepEqual(b.tree(), a.tree());
    assert.deepEqual(verify(`${folder}/b`), { ...verify(`${folder}/a`), absent: 0 });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("a volume with merged texts is cloned without their contents", async (t) => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-absent-" });
  const text = (first: string, last: string) => `${first}\n${"a line\n".repeat(100)}${last}\n`;
  try {
    {
      await using a = await Volume.open(`${folder}/a`);
      for (const name of ["merged.md", "conflicting.md"]) await a.put(name, text("first", "last"));
      await receiveClone(`${folder}/b`, await a.source());
      await using b = await Volume.open(`${folder}/b`);
      for (const name of ["merged.md", "conflicting.md"]) await a.put(name, text("by a", "last"));
      await b.put("merged.md", text("first", "from b"));
      await b.put("conflicting.md", text("from b", "last"));
      await carry(await a.store.exchange(), await b.store.exchange());
    }
    for (const contents of ["on-demand", "whole"] as const) {
      await t.step(contents === "whole" ? "from a damaged copy" : "on demand", async () => {
        if (contents === "whole") flip(`${folder}/a`);
        await using a = await Volume.open(`${folder}/a`);
        await receiveClone(`${folder}/${contents}`, await a.source(), { contents });
        assert.deepEqual(verify(`${folder}/${contents}`).problems, []);
        await using b = await Volume.open(`${folder}/b`);
        await using clone = await Volume.open(`${folder}/${contents}`);
        await carry(await a.store.exchange(), await b.store.exchange());
        await carry(await b.store.exchange(), await clone.store.exchange());
        assert.deepEqual(clone.tree(), b.tree());
      });
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("a clone for a thin folder takes no contents, and an exchange completes it", async (t) => {
  const cases: Record<string, (source: Volume) => Promise<unknown>> = {
    "one large file": (source) => source.put("film", noise(3_000_000, 1)),
    "an empty volume": () => Promise.resolve(),
    "contents only in history": async (source) => {
      await source.put("film", noise(100_000, 1));
      await source.put("film", "");
    },
  };
  for (const [name, fill] of Object.entries(cases)) {
    await t.step(name, async () => {
      const folder = await Deno.makeTempDir({ prefix: "lux9-absent-" });
      await using stack = new AsyncDisposableStack();
      stack.defer(() => Deno.remove(folder, { recursive: true }));
      await using a = await Volume.open(`${folder}/a`);
      await fill(a);
      await receiveClone(`${folder}/b`, await a.source(), { namesFirst: "always" });
      assert.deepEqual([...Deno.readDirSync(`${folder}/b/packs`)], []);
      await using b = await Volume.open(`${folder}/b`);
      await carry(await a.store.exchange(), await b.store.exchange());
      assert.deepEqual(b.tree(), a.tree());
      assert.equal(b.store.isArriving, false);
    });
  }
});
