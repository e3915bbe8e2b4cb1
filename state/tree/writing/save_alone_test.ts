import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { seeds } from "../../../tests/support/seeds.ts";
import { Copy, linesOf } from "../testing/fixture.ts";
import { randomFrom } from "../testing/simulation.ts";

/** Few names, so that most operations look like part of a save. */
const PATHS = ["f", "f~", "g", "d/f", "d/f~", "e/f"];
const STEPS = 14;

/**
 * Applies the same operations to a replica and to a plain map of names, and compares them after each step.
 */
function run(seed: number): void {
  const random = randomFrom(seed);
  const copy = Copy.first(1);
  copy.mkdir("d");
  copy.mkdir("e");
  const files = new Map<string, { text: string }>();
  const done: string[] = [];
  for (let step = 0; step < STEPS; step++) {
    const to = PATHS[random(PATHS.length)];
    const from = [...files.keys()][random(files.size || 1)];
    const what = from === undefined ? 0 : random(12);
    if (what < 3) {
      done.push(`echo ${step} >${to}`);
      copy.write(to, `${step}`);
      files.set(to, Object.assign(files.get(to) ?? {}, { text: `${step}` }));
    } else if (what < 8 && files.get(from) !== files.get(to)) {
      done.push(`mv ${from} ${to}`);
      copy.mv(from, to);
      files.set(to, files.get(from)!).delete(from);
    } else if (what === 8 && !files.has(to)) {
      done.push(`ln ${from} ${to}`);
      copy.ln(from, to);
      files.set(to, files.get(from)!);
    } else if (what === 9) {
      done.push("trim");
      copy.trim([]);
    } else {
      done.push(`rm ${from}`);
      copy.rm(from);
      files.delete(from);
    }
    const expected = ["d/", "e/", ...[...files].map(([path, { text }]) => `${path} = ${text}`)].sort();
    assertEquals(copy.tree().sort(), expected, `Seed ${seed}: ${done.join("; ")}`);
  }
  assertEquals(linesOf(copy.shown()), copy.tree(), `Seed ${seed}: ${done.join("; ")}`);
}

Deno.test("on one replica, names follow rename(2) whether or not it counts as a save", () => {
  for (const seed of seeds(100, 400)) run(seed);
});
