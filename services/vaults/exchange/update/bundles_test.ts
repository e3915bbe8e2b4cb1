import assert from "node:assert/strict";
import type { SignedRecord } from "../../../../state/record/mod.ts";
import { Objects } from "../../objects/mod.ts";
import { LogWriter } from "../record_log.ts";
import { World } from "../testing/vaults.ts";

const SIGNED = { record: { author: "a".repeat(11), number: 1 } } as unknown as SignedRecord;

Deno.test("a full bundle is compressed only in a vault that compresses, and never looks small enough to append to", async () => {
  await using world = new World();
  await world.locked("create", async (store) => {
    const objects = new Objects(store);
    objects.hasSpares = true;
    for (const [compresses, storedBytes] of [[false, 1_100_004], [true, 64 * 1024]] as const) {
      objects.compresses = () => compresses;
      const writer = new LogWriter(objects, []);
      await writer.add(SIGNED, new Uint8Array(1_100_000));
      await writer.add(SIGNED, new Uint8Array(10));
      const log = await writer.finish();
      assert.deepEqual(log.map(({ ref }) => ref.bytes), [storedBytes, 14]);
      assert.equal((await objects.read(log[0].ref))!.length, 1_100_004);
    }
  });
});
