import { div, h, span } from "../base/dom.ts";
import { visible } from "../base/words.ts";

export interface NodeRoutes {
  readonly name: string;
  readonly routes: readonly { readonly to: string; readonly way: string }[];
}

const DRAWN_MAX = 12;
const NAME_MAX = 14;
const WAYS: Record<string, string> = { direct: "direct", relayed: "through a relay", away: "not reached" };

/** The members on a ring, with a line for each route that this node has, or that `others` have reported. */
export function meshDrawing(
  members: readonly { name: string; way: string }[],
  others: readonly NodeRoutes[],
): HTMLElement {
  const rank = ({ way }: { way: string }) => way === "self" ? 0 : way === "away" ? 2 : 1;
  const [self, ...chosen] = members.toSorted((a, b) => rank(a) - rank(b)).slice(0, DRAWN_MAX);
  // A node keeps its place when it leaves or returns.
  const drawn = [self, ...members.filter((member) => chosen.includes(member))];
  const height = drawn.length > 2 ? 280 : 90;
  const nodes = drawn.map((member, i) => {
    const angle = 2 * Math.PI * i / drawn.length;
    return { ...member, x: 190 - 135 * Math.cos(angle), y: height / 2 - 105 * Math.sin(angle) };
  });
  const reported = (from: string, name: string) =>
    others.find((one) => one.name === from)?.routes.find(({ to }) => to === name)?.way;
  const pairs = nodes.flatMap((a, i) =>
    nodes.slice(i + 1).map((b) => ({
      a,
      b,
      way: a.way === "self" ? b.way : reported(a.name, b.name) ?? reported(b.name, a.name),
    }))
  );
  const routes = pairs.filter(({ way }) => way).map(({ a, b, way }) => (
    {
      text: visible(`${a.name} to ${b.name}: ${WAYS[way!]}`),
      line: { class: way!, x1: a.x, y1: a.y, x2: b.x, y2: b.y },
    }
  ));
  const picture = shape(
    "svg",
    {
      viewBox: `0 0 380 ${height}`,
      role: "img",
      "aria-label": `Routes. ${routes.map(({ text }) => text).join(". ")}`,
    },
    ...routes.map(({ text, line }) => shape("line", line, shape("title", {}, text))),
    ...nodes.flatMap(({ name, way, x, y }) => [
      shape("circle", { class: way, cx: x, cy: y, r: 12 }),
      shape(
        "text",
        { x, y: y < height / 2 - 1 ? y - 19 : y + 28 },
        visible(name.length > NAME_MAX ? `${name.slice(0, NAME_MAX - 1)}…` : name),
      ),
    ]),
  );
  return h(
    "figure",
    { class: "card padded drawing" },
    picture,
    div(
      "row muted",
      Object.entries(WAYS).map(([way, text]) => span(`key ${way}`, text)),
      routes.length < pairs.length && span("", "no line: unknown"),
      drawn.length < members.length && span("", `${drawn.length} of ${members.length} nodes`),
    ),
  );
}

function shape(
  tag: string,
  attributes: Record<string, string | number>,
  ...children: (Node | string)[]
): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}
