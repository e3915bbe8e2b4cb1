import assert from "node:assert/strict";
import { S } from "../../9p/mod.ts";
import { chunkIds, Cutter, gearTable } from "../chunks/mod.ts";
import { seeded } from "../disk/mod.ts";
import { SimulatedDisk } from "../disk/testing/simulated_disk.ts";
import { fastest } from "../testing/initial_volume.ts";
import { PowerLossCopy } from "../testing/power_loss_copy.ts";
import { PowerLossDisk } from "../testing/power_loss_disk.ts";
import { SteppingClock } from "../testing/stepping_clock.ts";
import { LentSpools, SpoolWriter } from "./mod.ts";

const random = seeded(45);
const letters = (length: number) => Array.from({ length }, () => random.below(36).toString(36)).join("");
const SHARED = letters(150_000);
const FILES = {
  removed: SHARED,
  small: "in one record",
  first: SHARED,
  second: `${"\0".repeat(70_000)}${letters(30_000)}`,
};

/** `first` has the chunks of a removed file, and those are collected between its reading and its operation. */
async function ingest(copy: PowerLossCopy, acknowledged: Set<string>, seals: boolean): Promise<void> {
  const key = copy.index.meta("key") as Uint8Array;
  const spools = new LentSpools(copy.folder, copy.operations);
  const idOf = chunkIds(key);
  const { spool, path } = spools.lend();
  using writer = new SpoolWriter(spool, copy.disk.open(path));
  const tables = (["first", "second"] as const).map((name) => {
    const cutter = new Cutter(gearTable(key), {
      data: (bytes) => writer.chunk(idOf(bytes), bytes),
      hole: (length) => writer.hole(length),
    });
    cutter.write(new TextEncoder().encode(FILES[name]));
    cutter.finish();
    return [name, writer.take()] as const;
  });
  if (seals) await spools.seal(spool);
  copy.copy("small", FILES.small, 1000);
  for (const [name, chunks] of tables) {
    copy.collect();
    copy.checkpoint();
    const ino = copy.create(name, S.IFREG | 0o644);
    if (seals) spools.use(spool);
    copy.log("chunks", { ino, offset: 0, ...chunks });
    copy.log("settle", { ino });
    await copy.sync();
    acknowledged.add("small").add(name);
    copy.apply();
  }
  spools.release(spool);
  copy.checkpoint();
}

/** Returns whether the power failed before the end. */
async function loseAfter(calls: number, seed: number | undefined, seals = true): Promise<boolean> {
  const folder = Deno.makeTempDirSync({ dir: fastest() });
  const wiring = { clock: new SteppingClock(), folder, number: 1, draws: 0 };
  let copy = await PowerLossCopy.open(wiring, new PowerLossDisk(folder, new SimulatedDisk()));
  try {
    copy.writeNew("removed", FILES.removed);
    await copy.catchUp();
    const written = copy.row("removed").content;
    copy.rm("removed");
    await copy.catchUp();
    const acknowledged = new Set<string>();
    copy.disk.callsLeft = calls;
    await ingest(copy, acknowledged, seals).catch((thrown) => assert.ok(copy.disk.isOff, thrown));
    const { isOff } = copy.disk;
    copy = await copy.restart(seed);
    for (const [name, text] of Object.entries(FILES)) {
      const found = copy.find(name) === undefined ? "" : copy.read(name);
      assert.ok(found === text || found === "" && !acknowledged.has(name), `${name} after ${calls} calls`);
    }
    if (acknowledged.has("first")) assert.deepEqual(copy.row("first").content, written);
    copy.check();
    copy.checkpoint();
    assert.deepEqual(copy.disk.list("log").filter((name) => name.endsWith(".spool")), []);
    return isOff;
  } finally {
    copy.abandon();
    Deno.removeSync(folder, { recursive: true });
  }
}

Deno.test("ingest: a crash or a power loss at each write loses nothing acknowledged, and leaves no spool", async () => {
  let calls = 0;
  while (await loseAfter(calls, calls % 4 === 0 ? undefined : calls)) calls++;
  assert.ok(calls > 20);
});

Deno.test("ingest: the simulation notices a spool that was not synced", async () => {
  await assert.rejects(async () => {
    for (let calls = 0; await loseAfter(calls, calls, false); calls++);
  }, /spool|damaged/);
});
