import assert from "node:assert/strict";
import { dependentsOf } from "./dependents.ts";
import { dependentGraph, sourceGraph } from "./graph.ts";
import type { Computed } from "./sources.ts";
import { graphSvg } from "./svg.ts";
import { graphLines } from "./text.ts";

function recipes(inputsOf: Record<string, string[]>): Computed {
  return new Map(
    Object.entries(inputsOf).map(([path, inputs]) => [path, {
      recipe: `${path}.fn`,
      modules: [{ name: path.slice(1), args: [], hash: "0" }],
      inputs: inputs.map((path) => ({ path, computed: path in inputsOf, id: `id of ${path}` })),
      missing: [],
    }]),
  );
}

const CYCLE = recipes({ "/a": ["/b", "/d/<in>\n&"], "/b": ["/a"], "/c": ["/dd"] });

Deno.test("graphLines draws a cycle once, and a name on one line", () => {
  const lines = graphLines(sourceGraph(CYCLE, "/a"));
  assert.deepEqual(lines.slice(0, 5), ["/a", "└─ a", "   ├─ /b", "   │  └─ b", "   │     └─ /a (see above)"]);
  assert.match(lines[5], /^ {3}└─ .*<in>\\n&/);
});

Deno.test("graphSvg has a box for each vertex and an arrow for each edge, and names stay text", () => {
  const svg = graphSvg(sourceGraph(CYCLE, "/a"), "to root");
  assert.deepEqual([/<text/g, /marker-end/g].map((part) => svg.match(part)!.length), [5, 5]);
  assert.doesNotMatch(svg, /<in>|&[^#]|NaN/);
});

Deno.test("dependentsOf follows a directory, another path of a file, a recipe and a module", () => {
  const outputs = (path: string, id = "") => [...dependentsOf(CYCLE, path, id).keys()].slice(1);
  assert.deepEqual(outputs("/d"), ["/a", "/b"]);
  assert.deepEqual(outputs("/bound", "id of /dd"), ["/c"]);
  assert.deepEqual(outputs("/b.fn"), ["/b", "/a"]);
  assert.deepEqual(outputs("/translators/c"), ["/c"]);
  assert.deepEqual(graphLines(dependentGraph(CYCLE, dependentsOf(CYCLE, "/dd", ""), "/dd")), [
    "/dd",
    "└─ c",
    "   └─ /c",
  ]);
});
