import { visible } from "../../base/output.ts";
import { widthOf } from "../../base/terminal/mod.ts";
import type { Vertex } from "./graph.ts";

/** Pixels. A monospace character is 0.6 of the font's size. */
const FONT = 13;
const CHARACTER = 0.6 * FONT;
const HEIGHT = 28;
const PADDING = 10;
const GAP = { x: 40, y: 12 };
const LABEL_CHARS_MAX = 48;
const FILLS = { stored: "#ffffff", computed: "#e3f0ff", module: "#fff4d6", missing: "#ffe0e0" };

interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
}

/** The graph in columns, with data flowing from left to right: to the root, or from it. */
export function graphSvg(root: Vertex, flow: "to root" | "from root"): string {
  const columns = columnsOf(root);
  if (flow === "to root") columns.reverse();
  const rows = columns.reduce((most, { length }) => Math.max(most, length), 0);
  const boxes = new Map<Vertex, Box>();
  let x = PADDING;
  for (const column of columns) {
    const width = Math.ceil(
      column.reduce((most, one) => Math.max(most, widthOf(shortLabel(one))), 0) * CHARACTER,
    ) + 2 * PADDING;
    const top = (rows - column.length) / 2;
    column.forEach((vertex, i) => boxes.set(vertex, { x, y: PADDING + (top + i) * (HEIGHT + GAP.y), width }));
    x += width + GAP.x;
  }
  const width = x - GAP.x + PADDING;
  const height = rows * (HEIGHT + GAP.y) - GAP.y + 2 * PADDING;
  const arrows = [...boxes].flatMap(([{ next }, box]) =>
    next.map((other) => flow === "to root" ? arrow(boxes.get(other)!, box) : arrow(box, boxes.get(other)!))
  );
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="monospace" font-size="${FONT}">`,
    `<marker id="tip" markerWidth="8" markerHeight="8" refX="8" refY="4" orient="auto"><path d="M0 0L8 4L0 8z" fill="#555"/></marker>`,
    `<rect width="100%" height="100%" fill="#fff"/>`,
    ...arrows,
    ...[...boxes].map(([vertex, box]) => shape(vertex, box)),
    "</svg>",
  ].join("\n");
}

/** Each vertex stands at its longest distance from the root, so that all arrows point one way, but those that close a cycle. */
function columnsOf(root: Vertex): Vertex[][] {
  const finished: Vertex[] = [];
  const depths = new Map<Vertex, number>();
  const visit = (vertex: Vertex): void => {
    if (depths.has(vertex)) return;
    depths.set(vertex, 0);
    vertex.next.forEach(visit);
    finished.push(vertex);
  };
  visit(root);
  const placed = new Set<Vertex>();
  for (const vertex of finished.reverse()) {
    placed.add(vertex);
    for (const next of vertex.next) {
      if (!placed.has(next)) depths.set(next, Math.max(depths.get(next)!, depths.get(vertex)! + 1));
    }
  }
  const columns: Vertex[][] = [];
  for (const [vertex, depth] of depths) (columns[depth] ??= []).push(vertex);
  return columns;
}

function arrow(from: Box, to: Box): string {
  const x = from.x + from.width;
  const y = from.y + HEIGHT / 2;
  const endY = to.y + HEIGHT / 2;
  const bend = to.x - GAP.x / 2;
  return `<path d="M${x} ${y}C${bend} ${y} ${bend} ${endY} ${to.x} ${endY}" fill="none" stroke="#555" marker-end="url(#tip)"/>`;
}

function shape(vertex: Vertex, { x, y, width }: Box): string {
  const radius = vertex.kind === "module" ? HEIGHT / 2 : 2;
  return `<g><title>${escaped(visible(vertex.label))}</title>` +
    `<rect x="${x}" y="${y}" width="${width}" height="${HEIGHT}" rx="${radius}" fill="${
      FILLS[vertex.kind]
    }" stroke="#555"/>` +
    `<text x="${x + width / 2}" y="${y + HEIGHT / 2 + 4}" text-anchor="middle">${
      escaped(shortLabel(vertex))
    }</text></g>`;
}

function shortLabel({ label }: Vertex): string {
  const letters = [...visible(label)];
  const half = LABEL_CHARS_MAX / 2;
  return (letters.length > LABEL_CHARS_MAX
    ? [...letters.slice(0, half), "…", ...letters.slice(1 - half)]
    : letters).join("");
}

function escaped(text: string): string {
  return text.toWellFormed().replace(/[\ufffe\uffff]/g, "\ufffd").replace(
    /[&<>]/g,
    (letter) => `&#${letter.charCodeAt(0)};`,
  );
}
