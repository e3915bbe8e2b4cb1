import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { mustRun } from "../interop/command.ts";
import { assertBytes } from "../support/assert_bytes.ts";
import { CutDisk } from "./cut_disk.ts";
import { isDamage } from "./recorded_run.ts";
import { photo, PHOTOS } from "./recorded_thin.ts";
import { readTrace, type Step, straceArgs } from "./trace.ts";
import { SMALL } from "./volume_load.ts";
import { startVolumeNode } from "./volume_node.ts";

/** A run of recorded_thin.ts. A snapshot from before it must have all photos, whenever the power goes. */
export class ThinRun {
  #step = 0;

  private constructor(readonly folder: string, readonly steps: readonly Step[], readonly disk: CutDisk) {}

  static async record(seed: number): Promise<ThinRun> {
    const folder = await Deno.realPath(await Deno.makeTempDir({ prefix: "lux9-loss-" }));
    const live = `${folder}/live`;
    await Deno.mkdir(`${live}/photos`, { recursive: true });
    const node = await startVolumeNode(`${live}/volume`, SMALL);
    {
      await using tree = await Tree.dial(node.address, { uname: "root" });
      await tree.mkdir("/data/photos");
      for (const i of PHOTOS) await tree.writeFile(`/data/photos/${i}`, photo(i));
    }
    await node.store.snapshot("first", "root");
    await node.close();
    const disk = new CutDisk(live);
    const program = [Deno.execPath(), "run", "-A", "--no-check", `${import.meta.dirname}/recorded_thin.ts`];
    await mustRun("strace", [...straceArgs(`${folder}/trace`), ...program, live, String(seed)], {
      timeoutMs: 300_000,
    });
    return new ThinRun(folder, [
      ...readTrace(Deno.readFileSync(`${folder}/trace`), { root: live, marks: "" }),
    ], disk);
  }

  /** Call with ascending moments. Returns whether the volume was thin at that moment. */
  async check(moment: number, seed: number): Promise<boolean> {
    while (this.#step < moment) this.disk.apply(this.steps[this.#step++]);
    // The volume knows its folder by this path.
    const live = `${this.folder}/live`;
    await Deno.remove(live, { recursive: true });
    this.disk.writeTo(live, seed);
    const node = await startVolumeNode(`${live}/volume`, SMALL);
    try {
      await using tree = await Tree.dial(node.address, { uname: "root" });
      for (const i of PHOTOS) assertBytes(await tree.readFile(`/snap/data/first/photos/${i}`), photo(i));
      assert.deepEqual(node.troubles.filter(isDamage), []);
      return node.store.thin.isOn;
    } catch (cause) {
      throw new Error(
        `After step ${moment} of ${this.steps.length} in ${this.folder}, with the seed ${seed}`,
        { cause },
      );
    } finally {
      await node.close();
    }
  }
}
