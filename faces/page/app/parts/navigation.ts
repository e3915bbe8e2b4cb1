import { div, fill, h, span } from "../base/dom.ts";
import { link } from "../base/paths.ts";
import { icon, type IconName } from "./icon.ts";

export interface Destination {
  readonly name: IconName;
  readonly title: string;
  readonly hasPath?: boolean;
  /** The daily views have no group. On a phone, the groups are behind More. */
  readonly group?: "Share and sync" | "Tools";
}

export const nav = h("nav", { "aria-label": "Views" });
export const moreLinks = div("stack");
const counts = new Map<string, number>();
let redraw = () => {};

/** `subject` is the file or folder that goes along from view to view. */
export function drawNavigation(all: readonly Destination[], current: string, subject?: string): void {
  const minor = all.filter(({ group }) => group);
  const groups = [...new Set(minor.map(({ group }) => group))];
  const membersOf = (group?: string) => all.filter((one) => one.group === group);
  function anchor({ name, title, hasPath }: Destination, classes?: string): HTMLElement {
    const standsFor = (name === "more" ? minor.map((one) => one.name) : []).concat(name);
    const count = standsFor.reduce((sum, one) => sum + (counts.get(one) ?? 0), 0);
    // Files leads back to the subject only from another view of that subject, and otherwise to the user's folders.
    const keepsSubject = name !== "files" ||
      all.some((one) => one.name === current && one.name !== name && one.hasPath);
    const withPath = subject && keepsSubject ? link(name, subject) : `#/${name}`;
    return h(
      "a",
      {
        class: classes,
        href: hasPath ? withPath : link(name),
        "aria-current": standsFor.includes(current as IconName) && "page",
      },
      icon(name),
      title,
      count > 0 && [" ", span("count", count.toLocaleString())],
    );
  }
  redraw = () => {
    fill(
      nav,
      membersOf(undefined).map((one) => anchor(one)),
      groups.map((group) => div("minor", div("group", group), membersOf(group).map((one) => anchor(one)))),
      anchor({ name: "more", title: "More" }, "more"),
    );
    fill(
      moreLinks,
      groups.map((group) => [
        h("h2", {}, group),
        h(
          "ul",
          { class: "card list" },
          membersOf(group).map((one) => h("li", {}, anchor(one, "grow"))),
        ),
      ]),
    );
  };
  redraw();
}

/** Shows a number beside a view's name, unless it is 0. */
export function setCount(view: string, count: number): void {
  if ((counts.get(view) ?? 0) === count) return;
  counts.set(view, count);
  redraw();
}
