import assert from "node:assert/strict";
import { S } from "../../9p/mod.ts";
import { SimulatedDisk } from "../disk/testing/simulated_disk.ts";
import { fastest } from "../testing/initial_volume.ts";
import { PowerLossCopy } from "../testing/power_loss_copy.ts";
import { PowerLossDisk } from "../testing/power_loss_disk.ts";
import { SteppingClock } from "../testing/stepping_clock.ts";
import { verify } from "./verify.ts";

Deno.test("the log keeps the writes of a file that is closed during verify, until a checkpoint has its version", async () => {
  const folder = Deno.makeTempDirSync({ dir: fastest() });
  const wiring = { clock: new SteppingClock(), folder, number: 1, draws: 0 };
  const copy = await PowerLossCopy.open(wiring, new PowerLossDisk(folder, new SimulatedDisk()));
  try {
    const ino = copy.create("open", S.IFREG | 0o644);
    const firstWrite = copy.last + 1;
    for (let i = 0; i < 5; i++) {
      copy.log("write", { ino, offset: i * 2000, bytes: new Uint8Array(2000).fill(65) });
    }
    await copy.catchUp();
    copy.checkpoint();

    let isClosed = false;
    const { problems } = verify(folder, () => {
      if (isClosed) return;
      isClosed = true;
      copy.log("settle", { ino });
      copy.apply();
      copy.checkpoint();
    }, copy.disk);
    assert.deepEqual(problems, []);
    assert.equal(copy.read("open"), "A".repeat(10_000));
    assert.equal(copy.writer.needless, firstWrite - 1);

    copy.checkpoint();
    assert.equal(copy.writer.needless, copy.last);
  } finally {
    copy.abandon();
    Deno.removeSync(folder, { recursive: true });
  }
});
