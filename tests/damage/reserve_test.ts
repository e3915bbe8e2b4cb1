/** A volume on a disk that it, or another program, has filled. */
import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { roomAt } from "../../state/disk/mod.ts";
import { verify } from "../../state/worker/mod.ts";
import { MOUNTS } from "../scenarios/privileges.ts";
import { skipUnless } from "../scenarios/skip.ts";
import { until } from "../slowness.ts";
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
