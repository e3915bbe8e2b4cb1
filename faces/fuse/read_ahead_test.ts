import assert from "node:assert/strict";
import { plainAttr, S } from "../../9p/mod.ts";
import { UNINTERRUPTED } from "./kernel/request.ts";
import { ReadAhead } from "./read_ahead.ts";

const PIECE = 128 * 1024;

function fileOf(size: number) {
  const inode = {
    writes: 0,
    attr: { ...plainAttr({ type: 0, version: 1, path: 1 }, S.IFREG, "me", "us"), size },
  };
  const asked: number[] = [];
  const ahead = new ReadAhead(inode, (offset, count) => {
    asked.push(offset);
    return Promise.resolve(new Uint8Array(count).fill(offset / PIECE).fill(offset / PIECE + 1, PIECE));
  });
  return { inode, asked, ahead, take: (piece: number) => ahead.take(piece * PIECE, PIECE, UNINTERRUPTED) };
}

Deno.test("reads in a row get their own bytes from ahead, and nothing is asked beyond the end", async () => {
  const { asked, take } = fileOf(40 * PIECE);
  let hits = 0;
  for (let piece = 0; piece < 40; piece++) {
    const bytes = await take(piece);
    if (!bytes) continue;
    hits++;
    assert.deepEqual([bytes.length, bytes[0], bytes.at(-1)], [PIECE, piece, piece]);
  }
  assert.ok(hits > 20);
  assert.equal(Math.max(...asked), 38 * PIECE);
});

Deno.test("scattered or quick reads ask for nothing more, and a write drops what was read ahead", async () => {
  const large = fileOf(1000 * PIECE);
  large.ahead.start();
  for (const piece of [500, 20, 900, 7]) await large.take(piece);
  large.ahead.took(0.2);
  for (let piece = 0; piece < 40; piece++) await large.take(piece);
  assert.deepEqual(large.asked, []);

  const small = fileOf(100);
  small.ahead.start();
  assert.equal((await small.take(0))?.length, 100);
  small.inode.writes++;
  assert.equal(await small.take(0), undefined);
});

Deno.test("over a slow link, little is read twice, also if its answers are short", async () => {
  for (const answerBytesMax of [Infinity, 25_000]) {
    const size = 200 * PIECE;
    let nowMs = 0;
    let sentBytes = 0;
    let link: Promise<unknown> = Promise.resolve();
    // 100 kB a second, one answer after the other.
    const read = (_offset: number, count: number) => {
      const answer = link.then(() => new Promise((wake) => setImmediate(wake))).then(() => {
        const bytes = new Uint8Array(Math.min(count, answerBytesMax));
        nowMs += bytes.length / 100;
        sentBytes += bytes.length;
        return bytes;
      });
      return link = answer;
    };
    const ahead = new ReadAhead(fileOf(size).inode, read, () => nowMs);
    for (let offset = 0; offset < size;) {
      const count = PIECE - offset % PIECE;
      offset += (await ahead.take(offset, count, UNINTERRUPTED) ?? await read(offset, count)).length;
    }
    ahead.clear();
    await link;
    assert.ok(sentBytes < 1.1 * size, `${sentBytes / size} times the file`);
  }
});
