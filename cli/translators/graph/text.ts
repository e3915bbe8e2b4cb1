import { visible } from "../../base/output.ts";
import type { Vertex } from "./graph.ts";

/** The graph as tree(1) would draw it. A vertex is expanded once. */
export function graphLines(root: Vertex): string[] {
  const lines: string[] = [];
  const drawn = new Set<Vertex>();
  const left = [{ vertex: root, branch: "", indent: "" }];
  for (let one = left.pop(); one !== undefined; one = left.pop()) {
    const { vertex, branch, indent } = one;
    const isRepeated = drawn.has(vertex) && vertex.next.length > 0;
    lines.push(branch + visible(vertex.label) + (isRepeated ? " (see above)" : ""));
    if (isRepeated) continue;
    drawn.add(vertex);
    vertex.next.toReversed().forEach((next, i) =>
      left.push({
        vertex: next,
        branch: indent + (i === 0 ? "└─ " : "├─ "),
        indent: indent + (i === 0 ? "   " : "│  "),
      })
    );
  }
  return lines;
}
