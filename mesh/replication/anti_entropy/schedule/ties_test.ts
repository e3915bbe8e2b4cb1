import assert from "node:assert/strict";
import { tiesOf } from "./ties.ts";

const KEYS = [..."abcdefghij"];

/** A ring, in which each node has one neighbour on each side. */
function overlayOf(keys) {
  const ring = keys.toSorted();
  const neighbours = (i) => [...new Set([ring.at(i - 1), ring[(i + 1) % ring.length]])];
  return new Map(keys.map((key) => [key, neighbours(ring.indexOf(key)).filter((other) => other !== key)]));
}

const tiesIn = (keys, self, holes = "") =>
  tiesOf({
    self,
    holders: keys.filter((key) => key !== self),
    isHole: (key) => holes.includes(key),
    overlayOf,
  });

function reachedFrom(start, keys, holes = "") {
  const reached = new Set([start]);
  for (const key of reached) {
    for (const next of tiesIn(keys, key, holes).branches) if (!holes.includes(next)) reached.add(next);
  }
  return [...reached].sort();
}

Deno.test("holders agree on one tree, along which a change reaches each of them once", () => {
  for (let count = 4; count <= KEYS.length; count++) {
    const keys = KEYS.slice(0, count);
    for (const key of keys) assert.deepEqual(reachedFrom(key, keys), keys);
    assert.equal(keys.flatMap((key) => [...tiesIn(keys, key).branches]).length, 2 * (count - 1));
  }
});

Deno.test("changes go around holders that have paused the volume", () => {
  for (const holes of ["a", "c", "cd", "bh"]) {
    const working = KEYS.filter((key) => !holes.includes(key));
    for (const key of working) assert.deepEqual(reachedFrom(key, KEYS, holes), working, holes);
  }
  const { neighbours, detours } = tiesIn(KEYS, "b", "c");
  assert.deepEqual([...neighbours].sort(), ["a", "c", "d"]);
  assert.ok(detours.has("d"));
});

Deno.test("holders that are all neighbours need no tree", () => {
  const { isComplete, branches } = tiesIn(["a", "b", "c"], "a");
  assert.deepEqual([isComplete, branches.size], [true, 0]);
  assert.ok(!tiesIn(KEYS, "a").isComplete);
});
