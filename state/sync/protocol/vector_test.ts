import assert from "node:assert/strict";
import { noise } from "../../../tests/support/noise.ts";
import { authorOf, Malformed, Packer, Unpacker } from "../../tree/mod.ts";
import {
  AUTHORS_MAX,
  countMissing,
  NUMBER_MAX,
  numbersOf,
  packNumbers,
  packVector,
  unpackNumbers,
  unpackVector,
} from "./vector.ts";

const [A, B, C] = [1, 2, 3].map((seed) => authorOf(noise(8, seed)));
const vector = (...heads) =>
  new Map(heads.map(([author, number], i) => [author, { number, hash: noise(32, i) }]));

Deno.test("a version vector arrives as it was sent, with or without its hashes", () => {
  const sent = vector([A, 1], [B, NUMBER_MAX]);
  assert.deepEqual(unpackVector(new Unpacker(packVector(new Packer(), sent).take())), sent);
  const numbers = unpackNumbers(new Unpacker(packNumbers(new Packer(), numbersOf(sent)).take()));
  assert.deepEqual([...numbers], [[A, 1], [B, NUMBER_MAX]]);
});

Deno.test("a vector with an author twice, without records or beyond the limits is refused", () => {
  const many = Array.from(
    { length: AUTHORS_MAX + 1 },
    (_, i) => [authorOf(Uint8Array.of(i >> 8, i, 0, 0, 0, 0, 0, 0)), 1],
  );
  for (const heads of [[[A, 1], [A, 2]], [[A, 0]], [[A, NUMBER_MAX + 1]], many]) {
    const packer = new Packer().number(heads.length);
    for (const [author, number] of heads) packer.author(author).number(number);
    const unpacker = new Unpacker(packer.take());
    assert.throws(() => unpackNumbers(unpacker), Malformed);
  }
});

Deno.test("being ahead in one author's records does not make up for lacking another's", () => {
  const one = vector([A, 5], [B, 1], [C, 2]);
  const other = vector([A, 3], [B, 9]);
  assert.deepEqual([countMissing(one, other), countMissing(other, one), countMissing(one, one)], [4, 8, 0]);
});
