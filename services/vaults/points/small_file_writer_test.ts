import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { assertBytes } from "../../../tests/support/assert_bytes.ts";
import { noise } from "../../../tests/support/noise.ts";
import { packEntry, unpackEntry } from "../archive/entry.ts";
import { World } from "../exchange/testing/vaults.ts";
import { SmallFileWriter } from "./small_file_writer.ts";
import { reading } from "./testing/points.ts";
import { localSide } from "../../../9p/client/copy/local_side.ts";
import { extractPoint } from "./extract.ts";

Deno.test("a Worker writes batches of files, and hands back one with a hole or a name that is taken", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const contents = [0, 10, 5000, 300_000].map((size) => noise(size, size));
  for (const [i, bytes] of [...contents, new Uint8Array(2_000_000)].entries()) {
    await alpha.write(`${i}`, bytes);
  }
  await alpha.update();
  const folder = Deno.makeTempDirSync({ dir: world.root });
  const rights = {
    uid: Deno.uid() || 1234,
    gid: Deno.gid() || 5678,
    mode: 0o4750,
    xattrs: new Map(),
    recorder: 0,
    isPlain: false,
  };
  const retried: string[] = [];
  let written = 0;
  await reading(world, async (points, [point]) => {
    const entries = await points.entries(point, [""]);
    using writer = new SmallFileWriter(points, {
      folder,
      onWritten: () => written++,
      retry: (path) => Promise.resolve(void retried.push(path)),
    });
    const add = (path: string, i: number) =>
      writer.add(path, {
        ...unpackEntry(entries.get(`/${i}`)!),
        mode: 0o104750,
        mtime: { sec: 7, nsec: 5e8 },
        rights,
      });
    assert.equal(await add("/sparse", 4), false);
    for (let i = 0; i < 160; i++) assert.ok(await add(`/é${i}`, i % 4));
    for (const path of ["/é1", "/after"]) await add(path, 2);
    await writer.drain();
    assert.equal(await add("/later", 2), false);
  });
  assert.deepEqual([written, readdirSync(folder).length, retried], [160, 160, ["/é1", "/after"]]);
  for (let i = 0; i < 160; i++) {
    assertBytes(readFileSync(`${folder}/é${i}`), contents[i % 4]);
    const { uid, gid, mode, mtimeMs } = statSync(`${folder}/é${i}`);
    assert.deepEqual([uid, gid, mode, mtimeMs], [rights.uid, rights.gid, 0o104750, 7500]);
  }
});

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
