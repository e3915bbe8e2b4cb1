import assert from "node:assert/strict";
import { mock } from "node:test";
import { OpenWrites } from "./open_writes.ts";

/** A fake log that only counts operations, and a clock that the test advances. */
class Volume implements Disposable {
  last = 0;
  isFollowed = true;
  busy: number[] = [];
  readonly versions: number[] = [];
  readonly together: [number, number][] = [];
  readonly writes = new OpenWrites({
    last: () => this.last,
    isFollowed: () => this.isFollowed,
    onReleased: (from, to) => this.together.push([from, to]),
  });
  readonly #written = new Set<number>();
  #nowMs = 0;

  constructor() {
    mock.timers.enable({ apis: ["setTimeout"] });
    mock.method(performance, "now", () => this.#nowMs);
    this.writes.files = {
      databases: () => [],
      settle: (inos) => inos.forEach((ino) => this.settle(ino)),
      inTransaction: () => this.busy,
      uses: () => new Map(),
    };
  }

  write(ino: number, syncs: boolean): void {
    this.last++;
    if (!this.#written.has(ino)) this.writes.wrote(ino);
    this.#written.add(ino);
    if (syncs) this.writes.synced(ino);
  }

  settle(ino: number): void {
    this.last++;
    this.versions.push(ino);
    this.#written.delete(ino);
    this.writes.settled(ino);
  }

  pass(ms: number): void {
    for (let left = ms; left > 0; left -= 5) {
      this.#nowMs += 5;
      mock.timers.tick(5);
    }
  }

  [Symbol.dispose](): void {
    this.writes.close();
    mock.reset();
  }
}

Deno.test("OpenWrites: a file that is synced all the time gets a version every 2 s, after a burst", () => {
  using volume = new Volume();
  for (let ms = 0; ms < 60_000; ms += 10) {
    volume.write(2, true);
    volume.pass(10);
  }
  assert.ok(volume.versions.length >= 30 && volume.versions.length <= 40, `${volume.versions.length}`);
  volume.pass(2000);
  assert.equal(volume.writes.applicable(volume.last), volume.last);
});

Deno.test("OpenWrites: nothing that follows an fsync is applied without the synced writes", () => {
  using volume = new Volume();
  volume.write(2, true);
  volume.write(4, false);
  volume.settle(4);
  assert.deepEqual([volume.writes.applicable(3), volume.writes.beforeExchange()], [1, 1]);
  volume.pass(50);
  assert.deepEqual([volume.versions, volume.together], [[4, 2], [[1, 4]]]);
  assert.deepEqual([volume.writes.applicable(3), volume.writes.applicable(4)], [1, 4]);
});

Deno.test("OpenWrites: unsynced writes get a version after 30 s, and none get one without other copies", () => {
  using volume = new Volume();
  volume.write(2, false);
  volume.pass(29_000);
  assert.equal(volume.versions.length, 0);
  volume.pass(1000);
  volume.isFollowed = false;
  volume.write(4, true);
  volume.pass(60_000);
  assert.deepEqual([volume.versions, volume.writes.applicable(3)], [[2], 3]);
  assert.equal(volume.writes.beforeExchange(), 4);
});

Deno.test("OpenWrites: versions and other copies' changes wait for the end of a transaction, but once only and not for long", () => {
  using volume = new Volume();
  let holds = 0;
  volume.busy = [2];
  volume.write(2, true);
  volume.pass(500);
  assert.equal(volume.versions.length, 0);
  volume.busy = [];
  volume.writes.unlocked(2);
  assert.deepEqual(volume.versions, [2]);
  volume.busy = [2];
  volume.writes.beforeReceiving(() => holds++);
  volume.pass(900);
  assert.equal(holds, 0);
  volume.pass(100);
  volume.writes.beforeReceiving(() => holds++);
  assert.equal(holds, 2);
});
