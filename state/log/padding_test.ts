import assert from "node:assert/strict";
import { seeded } from "../disk/mod.ts";
import { SimulatedDisk } from "../disk/testing/simulated_disk.ts";
import { contents, fill, payloadOf } from "./testing/fixture.ts";
import { Log, LogReader } from "./mod.ts";
import { amount } from "../../tests/support/form.ts";

const FIRST = "log/0000000001";

/** A log of 12 synced records, with padding. Opening it again without closing it stands for a killed process. */
async function padded(): Promise<{ disk: SimulatedDisk; log: Log; offsets: number[] }> {
  const disk = new SimulatedDisk();
  const log = new Log(disk, "log");
  const offsets: number[] = [];
  for (let number = 1; number <= 12; number++) {
    offsets[number] = log.append(number, payloadOf(number)).offset;
    await log.fsync();
  }
  assert.ok(disk.open(FIRST).size() > offsets[12] + 65_536);
  return { disk, log, offsets };
}

Deno.test("frequent fsyncs change neither the segment's size nor its header", async () => {
  const { disk, log } = await padded();
  using reader = new LogReader(disk, "log");
  const before = [disk.open(FIRST).size(), reader.synced];
  for (const length of [10, 20_000, 10]) {
    log.append(1, new Uint8Array(0), payloadOf(1, length));
    await log.fsync();
  }
  assert.deepEqual([disk.open(FIRST).size(), reader.synced], before);
  await log.sync();
  assert.equal(reader.synced, 15);
});

Deno.test("padding is a clean end after a kill, and no closed or ended segment has any", async () => {
  for (const end of ["kill", "close", "endSegment"] as const) {
    const { disk, log, offsets } = await padded();
    if (end === "kill") assert.equal(new Log(disk, "log").torn, undefined);
    else log[end]();
    assert.equal(disk.open(FIRST).size(), offsets[12] + payloadOf(12).length, end);
    const opened = new Log(disk, "log");
    assert.deepEqual([opened.synced, contents(opened).length, opened.damage], [12, 12, []], end);
  }
});

Deno.test("a synced record before padding that is changed or zeroed is damage, not a torn tail", async () => {
  for (const number of [10, 12]) {
    for (const wrong of [Uint8Array.of(1, 2, 3, 4), new Uint8Array(17 + payloadOf(number).length)]) {
      for (const unsynced of [0, 10, 20_000, 200_000]) {
        const { disk, log, offsets } = await padded();
        if (unsynced > 0) log.append(1, new Uint8Array(0), new Uint8Array(unsynced));
        disk.open(FIRST).pwrite(wrong, offsets[number] - 17);
        const { damage, torn, last } = new Log(disk, "log");
        assert.deepEqual(damage.map(({ first, last }) => [first, last]), [[number, number]]);
        assert.deepEqual([torn, last], [undefined, log.last]);
      }
    }
  }
});

Deno.test("a disk without room for padding still takes records and fsyncs", async () => {
  const disk = new SimulatedDisk({ free: 100_000 });
  const log = new Log(disk, "log");
  for (let i = 0; i < 30; i++) {
    fill(log, 1);
    await log.fsync();
  }
  assert.ok(disk.free > 90_000, `${disk.free}`);
  assert.equal(contents(new Log(disk.powerLoss(1), "log")).length, 30);
});

Deno.test("kills and power losses of a padded log lose no synced record, and show no damage", async () => {
  const options = { segmentBytes: 50_000 };
  const bodyOf = (number: number) => payloadOf(number, number % 7 === 0 ? 17_000 : number * 97 % 900);
  for (let seed = 0; seed < amount(100, 1000); seed++) {
    const random = seeded(seed);
    let disk = new SimulatedDisk({ seed });
    let log = new Log(disk, "log", options);
    for (let life = 0; life < 3; life++) {
      let syncs = random.below(20);
      for (let left = syncs + random.below(4); left > 0; left--) {
        if (random.chance(0.1)) log.endSegment();
        log.append(1, new Uint8Array(0), bodyOf(log.last + 1));
        if (syncs-- > 0) await log.fsync();
      }
      const isKilled = random.chance(0.3);
      const promised = isKilled ? log.last : log.synced;
      if (!isKilled) {
        log.fsync().catch(() => {});
        disk = disk.powerLoss(seed + life);
      }
      log = new Log(disk, "log", options);
      assert.deepEqual(log.damage, [], `seed ${seed}`);
      if (isKilled) assert.equal(log.torn, undefined, `seed ${seed}`);
      let count = 0;
      for (const { payload } of log.records(1)) assert.deepEqual(payload, bodyOf(++count));
      assert.ok(count >= promised && count === log.last, `seed ${seed}: ${count} of ${promised}`);
    }
  }
});
