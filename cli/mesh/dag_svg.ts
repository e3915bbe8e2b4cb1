import type { DrawnBlock } from "../../mesh/consensus/agreed/mod.ts";

const COLOURS = { blue: "#2563eb", red: "#dc2626" } as const;
/** Pixels. */
const COLUMN = 40;
const LANE = 64;
const RADIUS = 13;
const TOP = 100;
const LETTER = 8;
const LEGEND =
  "Order from left to right. Blue: well connected. Red: came late. Filled: final. Hollow: provisional.";

/** Draws blocks in their order: a lane for each author, a line to each parent, and a rule behind each checkpoint. */
export function dagSvg(blocks: readonly DrawnBlock[]): string {
  const authors = [...new Set(blocks.map(({ author }) => author))].sort();
  const left = 50 + LETTER * Math.max(6, ...authors.map(({ length }) => length));
  const width = Math.max(700, left + COLUMN * blocks.length);
  const height = TOP + LANE * authors.length - LANE / 2;
  const laneOf = (author: string) => TOP + LANE * authors.indexOf(author);
  const points = new Map(
    blocks.map(({ id, author }, at) => [id, { x: left + COLUMN * at, y: laneOf(author) }]),
  );

  const lines = blocks.flatMap(({ id, parents }) =>
    parents.flatMap((parent) => {
      const from = points.get(parent);
      const to = points.get(id)!;
      return from ? `<path d="M${from.x} ${from.y}L${to.x} ${to.y}" stroke="#94a3b8"/>` : [];
    })
  );
  const rules = blocks.flatMap((block, at) => {
    if (block.height === undefined || block.height === blocks[at + 1]?.height) return [];
    const { x } = points.get(block.id)!;
    return `<path d="M${x + COLUMN / 2} 45V${height}" stroke="#cbd5e1" stroke-dasharray="3"/>` +
      `<text x="${x}" y="60" text-anchor="middle">${escaped(block.height)}</text>`;
  });
  const circles = blocks.map(({ id, number, colour, height, changes }) => {
    const { x, y } = points.get(id)!;
    const [fill, ink] = height === undefined ? ["white", COLOURS[colour]] : [COLOURS[colour], "white"];
    return `<g><title>${escaped(`${id.slice(0, 8)}, ${colour}, changes: ${changes}`)}</title>` +
      `<circle cx="${x}" cy="${y}" r="${RADIUS}" fill="${fill}" stroke="${
        COLOURS[colour]
      }" stroke-width="2"/>` +
      `<text x="${x}" y="${y + 4}" fill="${ink}" text-anchor="middle" font-size="10">${
        escaped(number)
      }</text></g>`;
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" font-family="sans-serif" font-size="12">`,
    `<rect width="100%" height="100%" fill="white"/>`,
    `<text x="12" y="24">${LEGEND}</text><text x="12" y="60">height</text>`,
    ...authors.map((author) => `<text x="12" y="${laneOf(author) + 4}">${escaped(author)}</text>`),
    ...rules,
    ...lines,
    ...circles,
    "</svg>",
  ].join("\n");
}

function escaped(text: string | number): string {
  return `${text}`.replace(/\p{Cc}/gu, "").replace(/[<>&]/g, (character) => `&#${character.charCodeAt(0)};`);
}
