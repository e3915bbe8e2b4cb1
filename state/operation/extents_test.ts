import assert from "node:assert/strict";
import { noise } from "../../tests/support/noise.ts";
import { seeds } from "../../tests/support/seeds.ts";
import { seeded } from "../disk/random.ts";
import { Extents } from "./extents.ts";

const BASE = noise(24, 1);
const SEGMENTS = [noise(200, 2), noise(200, 3)];
const source = {
  log: (segment, position, into) => into.set(SEGMENTS[segment].subarray(position, position + into.length)),
  base: (offset, into) => into.set(BASE.subarray(offset, offset + into.length)),
};

function read(extents, offset, length) {
  const into = new Uint8Array(length).fill(0xee);
  return [...into.subarray(0, extents.read(source, offset, into))];
}

Deno.test("bytes that a truncation removed stay zeros when the file grows and is truncated again", () => {
  const extents = new Extents(BASE.length);
  for (const size of [2, 10, 5]) extents.cut(size);
  assert.deepEqual(read(extents, 0, 10), [BASE[0], BASE[1], 0, 0, 0]);
});

Deno.test("after any writes and truncations, an overlay reads like a plain array, also when rebuilt from the log", () => {
  for (const seed of seeds(60, 2000)) {
    const random = seeded(seed);
    const extents = new Extents(BASE.length);
    const spans = [];
    let model = [...BASE].map((byte) => ({ byte }));
    const resize = (size) => model = Array.from({ length: size }, (_, i) => model[i] ?? { byte: 0 });
    for (let step = 0; step < 12; step++) {
      const start = random.below(40);
      if (random.chance(0.35)) {
        spans.push({ start: undefined, end: start });
        extents.cut(start);
        resize(start);
      } else {
        const end = start + 1 + random.below(12);
        const segment = random.below(2);
        const position = start + 50 * random.below(2);
        spans.push({ start, end, segment, position });
        extents.write(start, end, { segment, position });
        resize(Math.max(model.length, end));
        for (let at = start; at < end; at++) {
          const place = { segment, position: position + at - start };
          model[at] = { byte: SEGMENTS[segment][place.position], place };
        }
      }
      const what = `seed ${seed}, step ${step}`;
      const bytes = model.map(({ byte }) => byte);
      assert.deepEqual(read(extents, 0, 60), bytes, what);
      assert.deepEqual(read(new Extents(BASE.length, spans), 0, 60), bytes, what);

      const offset = random.below(50);
      const length = 1 + random.below(8);
      assert.deepEqual(read(extents, offset, length), bytes.slice(offset, offset + length), what);
      const next = model.findIndex(({ place }, at) => place && at >= offset);
      assert.equal(extents.nextWritten(offset), next < 0 ? Math.max(offset, model.length) : next, what);
      const places = Array.from({ length }, (_, i) => model[offset + i]?.place);
      const isContiguous = places.every((place, i) =>
        place && place.segment === places[0].segment && place.position === places[0].position + i
      );
      assert.deepEqual(extents.placeOf(offset, length), isContiguous ? places[0] : undefined, what);
    }
  }
});

Deno.test("a lost write fails the reads that touch it, until it is overwritten", () => {
  const extents = new Extents(BASE.length);
  extents.write(4, 10, { segment: 0, position: 0, lost: "The log is damaged" });
  extents.write(6, 8, { segment: 1, position: 0 });
  for (const offset of [4, 5, 8, 9]) assert.throws(() => read(extents, offset, 1), { code: "EIO" });
  assert.deepEqual(read(extents, 0, 4), [...BASE.subarray(0, 4)]);
  assert.deepEqual(read(extents, 6, 2), [...SEGMENTS[1].subarray(0, 2)]);
  assert.deepEqual(read(extents, 10, 1), [BASE[10]]);
});
