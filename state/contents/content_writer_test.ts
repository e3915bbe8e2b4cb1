import assert from "node:assert/strict";
import { KEY, MemoryIndex, randomBytes } from "../chunks/testing/fixture.ts";
import { decodeDescriptor } from "../chunks/mod.ts";
import { type Disk, realDisk, seeded } from "../disk/mod.ts";
import { SimulatedDisk } from "../disk/testing/simulated_disk.ts";
import { Log, LogReader } from "../log/mod.ts";
import type { NodeRow } from "../store/mod.ts";
import type { Span } from "../volume/mod.ts";
import { ContentWriter } from "./content_writer.ts";

const MIB = 1024 * 1024;

/** One file, whose writes go through a log and become versions. */
class File implements Disposable {
  readonly index = new MemoryIndex();
  readonly writer: ContentWriter;
  row = { ino: 2, content: null, size: 0 } as NodeRow;
  bytes = new Uint8Array(0);
  spans: Span[] = [];
  readonly #log: Log;
  readonly #reader: LogReader;

  constructor(readonly disk: Disk) {
    this.#log = new Log(disk, "log");
    this.#reader = new LogReader(disk, "log");
    this.writer = new ContentWriter(disk, this.#reader, this.index, KEY);
  }

  write(start: number, bytes: Uint8Array, isSpooled = false): void {
    const end = start + bytes.length;
    const location = isSpooled
      ? this.#log.appendSpooled(6, new Uint8Array(), bytes, 2)
      : this.#log.append(6, bytes);
    this.spans.push({
      ...location,
      start,
      end,
      position: "offset" in location ? location.offset : location.position,
    });
    const all = new Uint8Array(Math.max(end, this.bytes.length));
    all.set(this.bytes);
    all.set(bytes, start);
    this.bytes = all;
  }

  spool(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; at += 300_000) this.write(at, bytes.subarray(at, at + 300_000), true);
  }

  settle(): void {
    this.#log.endStream();
    this.row = { ...this.row, ...this.writer.settle(this.row, this.spans) };
    this.spans = [];
  }

  checkBytes(): void {
    const found = new Uint8Array(this.row.size);
    this.writer.reader.read(decodeDescriptor(this.row.content!), 0, found);
    assert.deepEqual(found, this.bytes);
  }

  get packBytes(): number {
    const { packs } = this.writer.store;
    return packs.list().reduce((sum, pack) => sum + packs.bytes(pack), 0);
  }

  [Symbol.dispose](): void {
    this.writer.close();
    this.#reader.close();
    this.#log.close();
  }
}

Deno.test("settle: an appended line costs less than a kilobyte, however long the file is", () => {
  for (const size of [3000, 60_000, 2 * MIB]) {
    using file = new File(new SimulatedDisk());
    file.write(0, randomBytes(size));
    file.settle();
    const before = file.packBytes;
    for (let line = 0; line < 200; line++) {
      file.write(file.row.size, randomBytes(60, seeded(line)));
      file.settle();
    }
    file.checkBytes();
    assert.ok(file.packBytes - before < 200 * 1024, `${file.packBytes - before} bytes for a file of ${size}`);
  }
});

Deno.test("settle: appends of any length read back, and any other change gives the canonical form again", () => {
  for (let seed = 0; seed < 12; seed++) {
    const random = seeded(seed);
    using file = new File(new SimulatedDisk());
    for (let turn = 0; turn < 25; turn++) {
      const length = 1 + random.below([100, 9000, 90_000][random.below(3)]);
      const bytes = random.chance(0.1) ? new Uint8Array(length) : randomBytes(length, random);
      const isAppend = turn === 0 || random.chance(0.85);
      file.write(
        isAppend ? file.row.size + (random.chance(0.05) ? 70_000 : 0) : random.below(file.row.size),
        bytes,
      );
      file.settle();
      file.checkBytes();
      if (!isAppend) {
        assert.deepEqual(decodeDescriptor(file.row.content!), file.writer.put(file.bytes), `seed ${seed}`);
      }
    }
  }
});

Deno.test("settle: a spool of new bytes becomes a pack without a copy, also twice; one of known bytes does not", () => {
  const folder = Deno.makeTempDirSync({ prefix: "lux9-spool-" });
  try {
    using file = new File(realDisk(folder));
    const inodes = (name: string) =>
      file.disk.list(name).map((one) => file.disk.stat!(`${name}/${one}`).inode);
    const bytes = randomBytes(3 * MIB);
    file.spool(bytes);
    const { row, spans } = file;
    file.settle();
    // As after a crash that undid the transaction.
    file.index.chunks.clear();
    Object.assign(file, { row, spans }).settle();
    file.checkBytes();
    assert.deepEqual(decodeDescriptor(file.row.content!), file.writer.put(bytes));
    assert.equal(inodes("packs").filter((inode) => inodes("log").includes(inode)).length, 1);
    assert.ok(file.packBytes < 3 * MIB + 20_000, `${file.packBytes} bytes`);

    bytes[MIB]++;
    file.spool(bytes);
    file.settle();
    file.checkBytes();
    assert.ok(file.packBytes < 4 * MIB, `${file.packBytes} bytes`);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
});

Deno.test("settle: a version that the disk has no room for leaves no chunk, and waits", () => {
  const disk = new SimulatedDisk();
  using file = new File(disk);
  file.write(0, randomBytes(MIB));
  disk.free = MIB / 2;
  assert.throws(() => file.settle(), { code: "ENOSPC" });
  assert.deepEqual([file.index.chunks.size, file.packBytes, [...file.writer.waiting]], [0, 0, [[2, MIB]]]);
  disk.free = Infinity;
  file.settle();
  file.checkBytes();
  assert.equal(file.writer.waiting.size, 0);
});
