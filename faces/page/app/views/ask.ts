import { post } from "../base/api.ts";
import { type Child, div, h, span } from "../base/dom.ts";
import { link } from "../base/paths.ts";
import type { View } from "../base/view.ts";
import { shellWord, visible } from "../base/words.ts";
import { copyable, empty, heading } from "../parts/controls.ts";

interface Plan {
  readonly command: string;
  readonly summary: string;
  readonly changes: boolean;
  readonly undoable: boolean;
  readonly undo: string;
  readonly paths: string[];
  readonly missing: string[];
  readonly notes: string[];
}

/** The plans for the request in the address. Opening an address must never run one. */
export const view: View = async ({ query }) => {
  const request = query.get("request") ?? "";
  const { question, plans } = await post<{ question?: string; plans: Plan[] }>("ask", { request });
  return [
    heading(request, "You asked"),
    plans.map(card),
    plans.length === 0 ? div("card", empty("ask", visible(question ?? "No command fits this"))) : div(
      "stack",
      h(
        "p",
        { class: "muted" },
        "Nothing has run. A plan can be undone only if you confirm it in a terminal on the node, with:",
      ),
      copyable(`lux9 ask -- ${shellWord(visible(request))}`),
    ),
  ];
};

function card({ command, summary, changes, undoable, undo, paths, missing, notes }: Plan): Child {
  const [classes, effect] = !changes
    ? ["tag added", "only reads"]
    : undoable
    ? ["tag", "can be undone"]
    : ["tag removed", "cannot be undone"];
  return h(
    "section",
    { class: "card padded stack" },
    div("row", h("h2", { class: "grow" }, visible(summary)), span(classes, effect)),
    copyable(command),
    [missing.length > 0 && `Fill in ${missing.join(" and ")}.`, ...notes, changes && undo].map((text) =>
      text && h("p", { class: "muted" }, visible(text))
    ),
    paths.length > 0 &&
      div("row", paths.map((path) => h("a", { class: "button", href: link("files", path) }, visible(path)))),
  );
}
