/** A volume on a disk that it, or another program, has filled. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { statSync } from "node:fs";
import { pause } from "../../lib/async/pause.ts";
import { AuditLog } from "../../node/audit/mod.ts";
import { ClonedPacks } from "../../state/clone/cloned_packs.ts";
import { realDisk, roomAt } from "../../state/disk/mod.ts";
import { verify } from "../../state/worker/mod.ts";
import { slow } from "../support/form.ts";
import { MOUNTS } from "../support/privileges.ts";
import { skipUnless } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { MIB, SmallDisk } from "./small_disk.ts";

const DISK_BYTES = 32 * MIB;

for (const [kind, spoolAfterBytes] of [["in a spool", undefined], ["in the log", Infinity]] as const) {
  Deno.test(`a file that is written ${kind} may take nearly the whole disk, and leaves the reserve`, async (t) => {
    if (!skipUnless(t.name, MOUNTS)) return;
    await using disk = new SmallDisk(DISK_BYTES);
    await disk.open({ spoolAfterBytes });
    const taken = await disk.write("large", Infinity);
    assert.ok(taken > DISK_BYTES * 0.8, `${taken} bytes were taken`);
    assert.match(String(disk.store.status().disk), /^disk full/);
    await assert.rejects(disk.write("more", 1), { code: "ENOSPC", message: /volume purge.*volume gc/ });
    await disk.close();
    assert.ok(disk.available >= roomAt(disk.folder).reserve * 0.9, `${disk.available} bytes are left`);
    assert.deepEqual(verify(disk.path).problems, []);
    await disk.open();
    disk.checkFiles();
    assert.deepEqual(disk.store.left, []);
    await disk.remove("large");
    await disk.store.collect();
    assert.ok(disk.available < 4 * MIB, "history keeps a removed file");
    await disk.store.purge(["large"]);
    assert.equal(disk.store.isFull, false);
    assert.equal(await disk.write("again", 20 * MIB), 20 * MIB);
  });
}

Deno.test("writes that have no room in packs stay in the log: the volume opens, reads and removes, and resumes by itself", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  await using disk = new SmallDisk(DISK_BYTES);
  await disk.open({ spoolAfterBytes: Infinity });
  await disk.write("small", 100, { step: 100 });
  await disk.write("large", 4 * MIB, { beforeClose: () => disk.fill(2 * MIB) });
  await disk.close();
  // As a release left it.
  Deno.removeSync(`${disk.path}/ballast`);
  await disk.open();
  disk.checkFiles();
  assert.equal(disk.store.isFull, true);
  await assert.rejects(disk.store.snapshot("without the large file", "me"), { code: "ENOSPC" });
  await disk.remove("small");
  await disk.store.caughtUp();

  disk.unfill();
  await until("the log has shrunk", () => !disk.store.isFull && disk.store.log.bytes < 1000);
  assert.ok(statSync(`${disk.path}/index.sqlite-wal`).size < 1000);
  disk.checkFiles();
  await disk.close();
  assert.deepEqual(verify(disk.path).problems, []);
});

Deno.test("a file that waited in the log gets its version before the first change with room", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  await using disk = new SmallDisk(DISK_BYTES);
  await disk.open({ spoolAfterBytes: Infinity });
  await disk.write("large", 4 * MIB, { beforeClose: () => disk.fill(2 * MIB) });
  await disk.store.caughtUp();
  // Pays the log's debt, which would make the next change wait too.
  await disk.store.collect();
  disk.unfill();
  await disk.remove("large");
  await disk.store.caughtUp();
  assert.ok((await disk.store.report("usage", [])).history >= 4 * MIB);
});

Deno.test("on a disk without a free block a volume opens, reads, removes, and frees a part of a pack by purge and by gc", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  await using disk = new SmallDisk(DISK_BYTES);
  await disk.open({ spoolAfterBytes: Infinity });
  for (const [name, mib] of [["a", 5], ["purged", 2], ["b", 5], ["collected", 2]] as const) {
    await disk.write(name, mib * MIB);
  }
  await disk.close();
  disk.fill();
  await disk.open();
  disk.checkFiles();
  disk.fill();
  await disk.remove("purged");
  await disk.store.purge(["purged"]);
  assert.ok(disk.available >= 2 * MIB, `${disk.available} bytes are free`);
  disk.fill();
  await disk.remove("collected");
  disk.store.retain({ bytesMax: MIB });
  await disk.store.collect();
  assert.ok(disk.available >= 1.9 * MIB, `${disk.available} bytes are free`);
  disk.checkFiles();
  await disk.close();
  assert.deepEqual(verify(disk.path).problems, []);
});

Deno.test("a volume without ballast opens, reads and removes on a disk without a free block, and resumes by itself", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  await using disk = new SmallDisk(DISK_BYTES);
  await disk.open();
  for (const name of ["a", "b", "kept"]) await disk.write(name, 100, { step: 100 });
  await disk.close();
  Deno.removeSync(`${disk.path}/ballast`);
  disk.fill();
  await disk.open({ retryMs: 50 });
  disk.checkFiles();
  await disk.remove("a");
  await assert.rejects(disk.store.caughtUp(), { code: "ENOSPC" });
  await disk.remove("b");
  disk.checkFiles();
  disk.unfill();
  await until("the removals are applied", () => disk.store.index.applied === disk.store.log.last);
  assert.equal(await disk.write("again", MIB), MIB);
  await disk.close();
  const { problems, names } = verify(disk.path);
  assert.deepEqual([problems, names], [[], 2]);
});

Deno.test("the chunks of another copy leave the reserve alone, and come when there is room", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  await using disk = new SmallDisk(DISK_BYTES);
  await disk.open();
  const { reserve } = roomAt(disk.folder);
  const news = { records: [], chunks: Array.from({ length: 10 }, () => randomBytes(200_000)) };
  disk.fill(reserve + MIB);
  await assert.rejects(disk.store.receive(news), { code: "ENOSPC" });
  disk.unfill();
  await until("the chunks are taken", () => disk.store.receive(news).then(() => true, () => false));
  assert.equal(disk.store.index.counts().chunks, 10);
});

Deno.test("the packs of a new copy leave the reserve alone", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  await using disk = new SmallDisk(DISK_BYTES);
  using packs = new ClonedPacks(realDisk(disk.path));
  const bytes = new Uint8Array(MIB / 4);
  assert.throws(() => {
    for (let offset = 0;; offset += bytes.length) packs.put({ pack: 1, offset, bytes });
  }, { code: "ENOSPC" });
  assert.ok(disk.available >= roomAt(disk.folder).reserve, `${disk.available} bytes are left`);
});

Deno.test("the audit log leaves the reserve alone, and writes what waited when there is room", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  await using disk = new SmallDisk(DISK_BYTES);
  const { reserve } = roomAt(disk.folder);
  disk.fill(reserve);
  const audit = new AuditLog(`${disk.folder}/audit`);
  const error = new Promise((resolve) => audit.troubled.once(resolve));
  for (let i = 0; i < 5000; i++) {
    audit.record({ user: "ann", action: "write", path: `/${i}`, effect: "allow", rule: "r" });
  }
  assert.equal(await error, "ENOSPC");
  assert.ok(disk.available > reserve * 0.9, `${disk.available} bytes are left`);
  disk.unfill();
  await audit.close();
  assert.match(Deno.readTextFileSync(`${disk.folder}/audit/00000001.jsonl`), /"path":"\/4999"/);
});

const REMOVALS = [
  // The index competes with the log for room.
  { pace: "slowly", files: 800, nameLength: 100, bytes: 10_000 },
  // Most removals wait in the log, so applying them competes with collecting.
  { pace: "at once", files: 1900, nameLength: 1, bytes: 4500 },
];

for (const { pace, files, nameLength, bytes } of REMOVALS) {
  slow.test(`gc and purge free many small files, removed ${pace} on a full disk, whose rows alone need more than the ballast`, async (t) => {
    if (!skipUnless(t.name, MOUNTS)) return;
    for (
      const free of [(disk: SmallDisk) => disk.store.collect(), (disk: SmallDisk) => disk.store.purge([])]
    ) {
      await using disk = new SmallDisk(DISK_BYTES / 2);
      await disk.open({ retention: { everything: 0, hourly: 0, daily: 0 } });
      const names = Array.from({ length: files }, (_, i) => String(i).padEnd(nameLength, "-"));
      for (const name of names) await disk.write(name, bytes, { step: bytes });
      await disk.close();
      disk.fill();
      await disk.open({ retention: { everything: 0, hourly: 0, daily: 0 } });
      for (const name of names.slice(10)) {
        await disk.remove(name);
        // The pause spreads the removals over many transactions.
        if (pace === "slowly") await pause(3);
      }
      await free(disk);
      assert.ok(disk.available > 5 * MIB, `${disk.available} bytes are free`);
      disk.checkFiles();
      await disk.close();
      assert.deepEqual(verify(disk.path).problems, []);
    }
  });
}
