import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { neighboursOf, overlayOf } from "./neighbours.ts";

function keys(count: number): string[] {
  return Array.from({ length: count }, (_, i) => createHash("sha256").update(`${i}`).digest("hex"));
}

Deno.test("neighboursOf: in a group of seven, all are neighbours", () => {
  const all = keys(7);
  assert.deepEqual(neighboursOf(all[0], all), all.slice(1).sort());
});

Deno.test("neighboursOf: the graph is symmetric, bounded and connected", () => {
  for (const [count, degree] of [[8, 6], [60, 6], [4, 2], [9, 2]]) {
    const all = keys(count);
    const graph = new Map(all.map((key) => [key, neighboursOf(key, all, degree)]));
    for (const [key, neighbours] of graph) {
      assert.ok(neighbours.length >= 2 && neighbours.length <= degree);
      for (const other of neighbours) assert.ok(graph.get(other)!.includes(key));
    }
    const reached = new Set([all[0]]);
    for (const key of reached) for (const other of graph.get(key)!) reached.add(other);
    assert.equal(reached.size, count);
  }
});

Deno.test("neighboursOf: a node that goes changes the neighbours of its neighbours only", () => {
  const [gone, ...rest] = keys(60);
  const changed = rest.filter((key) =>
    neighboursOf(key, rest).join() !== neighboursOf(key, [gone, ...rest]).join()
  );
  assert.deepEqual(changed.sort(), neighboursOf(gone, rest));
});

Deno.test("overlayOf: gives each node the neighbours that it chooses itself", () => {
  for (const [count, degree] of [[1, 6], [7, 6], [8, 6], [60, 6], [3, 2], [4, 2], [9, 4]]) {
    const all = keys(count);
    assert.deepEqual(
      overlayOf(all, degree),
      new Map(all.map((key) => [key, neighboursOf(key, all, degree)])),
    );
  }
});
