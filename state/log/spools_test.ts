import assert from "node:assert/strict";
import { NineError } from "../../os/mod.ts";
import { seeded } from "../disk/mod.ts";
import { SimulatedDisk } from "../disk/testing/simulated_disk.ts";
import { payloadOf } from "./testing/fixture.ts";
import { Log, type LogDamage, spoolPath } from "./mod.ts";
import { SpoolReader } from "./spools.ts";

const HEAD = Uint8Array.of(1, 2, 3);
const BODY_BYTES = 5000;

function spool(log: Log, stream: number) {
  return log.appendSpooled(6, HEAD, payloadOf(log.last + 1, BODY_BYTES), stream);
}

function numbersOf(log: Log, onDamage?: (damage: LogDamage) => void): number[] {
  return log.records(1, onDamage).map(({ number, type, payload }) => {
    assert.equal(type, 6);
    assert.deepEqual(payload.subarray(HEAD.length), payloadOf(number, BODY_BYTES));
    return number;
  }).toArray();
}

Deno.test("appendSpooled: the bodies of a stream lie back to back in a file of their own, and replay as records", () => {
  using log = new Log(new SimulatedDisk(), "log");
  const locations = [spool(log, 7), spool(log, 8), spool(log, 7)];
  log.endStream(7);
  locations.push(spool(log, 7));
  assert.deepEqual(locations.map(({ segment, position }) => [segment, position]), [
    [-1, 0],
    [-2, 0],
    [-1, BODY_BYTES],
    [-4, 0],
  ]);
  const into = new Uint8Array(BODY_BYTES);
  log.read(-1, BODY_BYTES, into);
  assert.deepEqual(into, payloadOf(3, BODY_BYTES));
  assert.deepEqual(numbersOf(log), [1, 2, 3, 4]);
});

Deno.test("after a loss of power the log has all synced records, and no record without its body", async () => {
  const lasts = new Set<number>();
  for (let seed = 0; seed < 200; seed++) {
    const disk = new SimulatedDisk({ seed });
    const random = seeded(seed);
    const log = new Log(disk, "log", { segmentBytes: 400 });
    for (let i = 0; i < 10; i++) {
      spool(log, random.below(3));
      if (i === 3) await log.sync();
    }
    using after = new Log(disk.powerLoss(seed), "log");
    assert.ok(after.last >= 4, `seed ${seed}`);
    lasts.add(after.last);
    spool(after, 0);
    assert.deepEqual(numbersOf(after), Array.from({ length: after.last }, (_, i) => i + 1), `seed ${seed}`);
  }
  assert.ok(lasts.size > 3, `The logs ended at ${[...lasts]}`);
});

Deno.test("a damaged body costs its own record alone, whose head is still known", async () => {
  const disk = new SimulatedDisk();
  using log = new Log(disk, "log");
  for (let i = 0; i < 3; i++) spool(log, 1);
  await log.sync();
  disk.open(spoolPath("log", -1)).pwrite(new Uint8Array(8), BODY_BYTES + 100);
  const found: unknown[] = [];
  const numbers = numbersOf(log, ({ first, last, found: record }) => {
    found.push([first, last, record?.payload.slice(0, HEAD.length)]);
  });
  assert.deepEqual([numbers, found], [[1, 3], [[2, 2, HEAD]]]);
});

Deno.test("a spooled append that the disk refuses leaves the log as it was", () => {
  const disk = new SimulatedDisk();
  using log = new Log(disk, "log");
  for (const free of [100, BODY_BYTES + 10]) {
    disk.free = free;
    assert.throws(() => spool(log, 1), { code: "ENOSPC" });
  }
  disk.free = Infinity;
  spool(log, 2);
  assert.deepEqual(numbersOf(log), [1]);
});

Deno.test("shrink removes the spools and the current segment once nothing in them is needed", async () => {
  const disk = new SimulatedDisk();
  using log = new Log(disk, "log");
  for (const stream of [1, 2]) spool(log, stream);
  await log.sync();
  await log.shrink(1);
  assert.deepEqual(disk.list("log").filter((name) => name.endsWith(".spool")), ["0000000002.spool"]);
  await log.shrink(2);
  assert.deepEqual([disk.list("log").length, log.bytes], [1, 128]);
  using after = new Log(disk.powerLoss(1), "log", { after: 2 });
  assert.deepEqual([after.last, after.torn, after.damage], [2, undefined, []]);
});

Deno.test("SpoolReader: a short or missing spool is damage, and one that cannot be opened is not", () => {
  const disk = new SimulatedDisk();
  using log = new Log(disk, "log");
  const { segment } = spool(log, 7);
  using reader = new SpoolReader(disk, "log");
  const into = new Uint8Array(BODY_BYTES);
  assert.throws(() => reader.read(segment, 1, into), { code: "EIO" });
  assert.throws(() => reader.read(segment - 1, 0, into), { code: "EIO" });
  reader.close();
  disk.open = () => {
    throw new NineError("EMFILE", "Too many open files");
  };
  assert.throws(() => reader.read(segment, 0, into), { code: "EMFILE" });
});
