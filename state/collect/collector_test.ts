import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { S } from "../../9p/qid.ts";
import { encodeDescriptor } from "../chunks/mod.ts";
import { newNode, packNode } from "../store/node_row.ts";
import { realDisk } from "../disk/mod.ts";
import { LogReader } from "../log/mod.ts";
import { ChunkRowsWriter, openDatabase, PastReader, RecordTimes, transaction } from "../store/mod.ts";
import { Collector } from "./collector.ts";
import { ContentWriter } from "../contents/content_writer.ts";
import { FetchedChunks } from "../contents/fetched_chunks.ts";
import { DATABASE, LOG } from "../volume/mod.ts";

const DAY_SEC = 24 * 3600;

Deno.test("Collector.thin: every time leads to a complete tree, however often history was thinned", () => {
  const seed = Number(Deno.env.get("LUX9_SEED") ?? 1);
  console.log(`seed ${seed}`);
  const below = numbers(seed);
  using store = newStore();
  const { db, collector } = store;
  const past = new PastReader(db);
  const moments = new RecordTimes(db);
  const addRow = db.prepare("INSERT INTO node_past VALUES(?, ?, ?, x'00')");
  const rows: { readonly since: number; readonly until: number }[] = [];
  const rowsAt = db.prepare("SELECT count(*) AS n FROM node_past WHERE since <= ? AND until > ?");

  let seq = 0;
  let sec = 1_700_000_000;
  let thinned = 0;
  let older = 0;
  for (let round = 0; round < 40; round++) {
    for (let i = 0; i < 30; i++) {
      sec += below(DAY_SEC / 6);
      moments.add(++seq, sec);
      const row = { since: 1 + below(seq), until: seq + 1 };
      rows.push(row);
      addRow.run(rows.length, row.since, row.until);
      if (below(40) === 0) {
        db.prepare("INSERT INTO snapshot VALUES(?, ?, ?, 'me')").run(`s${seq}`, seq, sec);
      }
    }
    // A row that ends is of the past from the next record on.
    moments.add(++seq, sec);
    if (below(4) === 0) db.exec("DELETE FROM snapshot WHERE seq IN (SELECT min(seq) FROM snapshot)");
    const everything = below(3);
    const retention = { everything, hourly: everything + below(10), daily: everything + 10 + below(60) };
    thinned += collector.thin(retention, sec + below(DAY_SEC));
    for (let asked = 0; asked < 60; asked++) {
      const at = sec - below(30 * DAY_SEC);
      const found = past.recordAt(at, sec);
      if (found === undefined) continue;
      assert.ok(found.sec <= at);
      const whole = rows.filter(({ since, until }) => since <= found.seq && until > found.seq).length;
      assert.equal((rowsAt.get(found.seq, found.seq) as { n: number }).n, whole, `record ${found.seq}`);
      if (found.sec < sec - 4 * DAY_SEC) older++;
    }
  }
  assert.ok(thinned > 100 && older > 100, `${thinned} rows went, ${older} times were found`);
});

Deno.test("Collector.thin: in an unused volume, the clock alone ends the week of a last copy only if room is needed", () => {
  using store = newStore();
  const { db, collector } = store;
  const sec = 1_700_000_000;
  const fields = { ino: 2, mode: S.IFREG, uid: "me", gid: "us", flags: 0, rdev: 0, target: "" };
  const content = encodeDescriptor({ id: randomBytes(32), depth: 0, size: 5000 });
  const row = packNode({ ...newNode(fields, { sec, nsec: 0 }, 1), size: 5000, content });
  db.prepare("INSERT INTO node_past VALUES(2, 1, 2, ?)").run(row);
  for (const seq of [1, 2]) new RecordTimes(db).add(seq, sec);
  const thin = (days: number, isRoomNeeded: boolean) =>
    collector.thin({ everything: 30, hourly: 30, daily: 30, bytesMax: 0 }, sec + days * DAY_SEC, {
      backedUp: [],
      isRoomNeeded,
    });
  assert.deepEqual([thin(6, true), thin(8, false), thin(8, true)], [0, 0, 1]);
});

Deno.test("Collector.move: keeps no object for each dead chunk of a pack", () => {
  const COUNT = 30_000;
  using store = newStore();
  const { db, chunks, contents, collector } = store;
  const { pack, offset } = contents.store.packs.append(new Uint8Array(COUNT));
  transaction(db, () => {
    for (let i = 0; i < COUNT; i++) {
      chunks.add(randomBytes(32), { pack, offset: offset + i, length: 1, keyId: 0 });
    }
  });
  setFlagsFromString("--expose-gc");
  const gc = runInNewContext("gc");
  const heapBytes = () => (gc(), Deno.memoryUsage().heapUsed);
  const inPack = chunks.inPack.bind(chunks);
  const grown: number[] = [];
  chunks.inPack = function* (pack) {
    const before = heapBytes();
    yield* inPack(pack);
    grown.push(heapBytes() - before);
  };
  assert.deepEqual(collector.move(assert.fail), [pack]);
  assert.deepEqual([...inPack(pack)], []);
  assert.ok(grown[0] < 64 * COUNT, `${grown[0] / COUNT} bytes for each chunk`);
});

function newStore() {
  const folder = Deno.makeTempDirSync({ prefix: "lux9-collector-" });
  const db = openDatabase(`${folder}/${DATABASE}`);
  const disk = realDisk(folder);
  const chunks = new ChunkRowsWriter(db);
  const contents = new ContentWriter(disk, new LogReader(disk, LOG), chunks, randomBytes(32));
  const collector = new Collector(db, chunks, contents, new FetchedChunks(contents, () => {}));
  return {
    db,
    chunks,
    contents,
    collector,
    [Symbol.dispose]() {
      contents.store.packs[Symbol.dispose]();
      db.close();
      Deno.removeSync(folder, { recursive: true });
    },
  };
}

/** A seeded generator of whole numbers below `n`. */
function numbers(seed: number): (n: number) => number {
  let state = seed;
  return (n) => {
    state = Math.imul(state ^ state >>> 15, 0x2c1b3c6d) + 0x9e3779b9 | 0;
    return ((state ^ state >>> 13) >>> 0) % Math.floor(n);
  };
}
