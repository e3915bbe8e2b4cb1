import assert from "node:assert/strict";
import { connect, O } from "lux9";
import block from "./main.ts";

Deno.test("block: an image keeps its size, and is read-only unless granted", async () => {
  const device = await Deno.makeTempFile();
  await Deno.writeTextFile(device, "0123456789");
  await using readOnly = await connect(block, { options: { device } });
  await using writable = await connect(block, { options: { device, write: true } });
  await assert.rejects(readOnly.open("/data", O.RDWR), { code: "EROFS" });
  {
    await using first = await writable.open("/data", O.WRONLY | O.TRUNC);
    await writable.writeFile("/data", "ab");
    assert.equal(await first.write(8, new TextEncoder().encode("xyz")), 2);
    await assert.rejects(first.write(10, Uint8Array.of(0)), { code: "ENOSPC" });
  }
  assert.deepEqual(
    [await readOnly.readText("/data"), (await readOnly.stat("/data")).size],
    ["ab234567xy", 10],
  );
  await Deno.remove(device);
  await assert.rejects(readOnly.open("/data"), { code: "ENODEV" });
  assert.match(await readOnly.readText("/status"), /^state failing\ntrouble .* is not there/);
});
