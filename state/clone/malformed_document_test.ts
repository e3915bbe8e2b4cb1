import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { Volume } from "../testing/volume_client.ts";
import { receiveClone } from "../worker/mod.ts";

Deno.test("a clone refuses a malformed Automerge document whose checksums are right", async () => {
  await inFolder(async (folder) => {
    await using source = await Volume.open(`${folder}/a`);
    using db = new DatabaseSync(`${folder}/a/index.sqlite`, { timeout: 10_000 });
    const firstSaved = () => db.prepare("SELECT * FROM document").get() as { id: string; saved: Uint8Array };
    for (let n = 0; n === 0 || !firstSaved(); n++) {
      await source.put(`file ${n}`, "x");
      await source.store.caughtUp();
    }
    const { id, saved } = firstSaved();
    const store = (bytes: Uint8Array) =>
      db.prepare("UPDATE document SET saved = ?, sum = ? WHERE id = ?").run(bytes, crc32(bytes), id);
    for (const at of [70, saved.length >> 1, saved.length - 12]) {
      const forged = saved.slice().fill(0x7f, at, at + 8);
      forged.set(createHash("sha256").update(forged.subarray(8)).digest().subarray(0, 4), 4);
      store(forged);
      await assert.rejects(receiveClone(`${folder}/b`, await source.source()), /does not load/);
      assert.equal(existsSync(`${folder}/b`), false);
    }
    store(saved);
    await receiveClone(`${folder}/b`, await source.source());
    await using clone = await Volume.open(`${folder}/b`);
    assert.deepEqual(clone.tree(), source.tree());
  });
});
