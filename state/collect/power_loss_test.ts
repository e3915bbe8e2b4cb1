import assert from "node:assert/strict";
import { noise } from "../../tests/support/noise.ts";
import { SimulatedDisk } from "../disk/testing/simulated_disk.ts";
import { fastest } from "../testing/initial_volume.ts";
import { PowerLossCopy } from "../testing/power_loss_copy.ts";
import { PowerLossDisk } from "../testing/power_loss_disk.ts";
import { SteppingClock } from "../testing/stepping_clock.ts";
import { PACKS } from "../volume/mod.ts";

const KEPT = noise(6000, 1).toHex();
const REMOVED = noise(20_000, 2).toHex();

Deno.test("a file that a collection has moved to another pack survives a loss of power", async () => {
  for (const seed of [1, 2, 3]) {
    const folder = Deno.makeTempDirSync({ dir: fastest() });
    const wiring = { clock: new SteppingClock(), folder, number: 1, draws: 0 };
    let copy = await PowerLossCopy.open(wiring, new PowerLossDisk(folder, new SimulatedDisk()));
    try {
      copy.writeNew("kept", KEPT);
      copy.writeNew("removed", REMOVED);
      await copy.catchUp();
      copy.rm("removed");
      await copy.catchUp();
      copy.checkpoint();
      const [old] = copy.disk.list(PACKS);
      copy.collect();
      assert.ok(!copy.disk.list(PACKS).includes(old), "The collection has kept the old pack");

      copy = await copy.restart(seed);
      assert.equal(copy.read("kept"), KEPT, `seed ${seed}`);
      copy.check();
    } finally {
      copy.abandon();
      Deno.removeSync(folder, { recursive: true });
    }
  }
});
