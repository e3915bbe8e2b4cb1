import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { packEntry, unpackEntry } from "../archive/entry.ts";
import { World } from "../exchange/testing/vaults.ts";
import { reading } from "./testing/points.ts";
import { localSide } from "../../../9p/client/copy/local_side.ts";
import { extractPoint } from "./extract.ts";

Deno.test("a restore of many files names the one that fails, and has all others without an untrusted setuid", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await alpha.write("file", "text");
  await alpha.update();
  const folder = Deno.makeTempDirSync({ dir: world.root });
  const rights = {
    uid: Deno.uid()!,
    gid: Deno.gid()!,
    mode: 0o4750,
    xattrs: new Map(),
    recorder: 0,
    isPlain: false,
  };
  const tooLong = `/in/${"x".repeat(300)}`;
  const { files, failures } = await reading(world, async (points, [point]) => {
    const stored = await points.entries(point, [""]);
    const file = packEntry({ ...unpackEntry(stored.get("/file")!), rights });
    const entries = new Map([["/in", stored.get("")!]]);
    for (let i = 0; i < 600; i++) entries.set(i === 590 ? tooLong : `/in/${i}`, file);
    return await extractPoint(points, entries, {
      side: localSide(),
      folder,
      trust: { isForeign: true, hasRights: true, hasOtherWriters: false },
      signal: new AbortController().signal,
      onProgress() {},
    });
  });
  assert.deepEqual([files, failures.map(({ path }) => path)], [599, [tooLong]]);
  const modes = readdirSync(`${folder}/in`).map((name) => statSync(`${folder}/in/${name}`).mode);
  assert.deepEqual(modes, Array(599).fill(0o100750));
});
