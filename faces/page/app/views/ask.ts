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
  const top = [heading("Ask Lux9", "Say what you want, and get the command for it"), requestForm(request)];
  if (request === "") return top;
  const { question, plans, page } = await post<{ question?: string; page?: string; plans: Plan[] }>("ask", {
    request,
  });
  return [
    top,
    page !== undefined && div("muted", `In the manual: ${page}, in the folder where Lux9 is installed`),
    plans.some(({ changes }) => changes) && [
      h(
        "p",
        {},
        "Nothing has run. To confirm a plan, so that lux9 undo can take it back, run this on the node:",
      ),
      copyable(`lux9 ask -- ${shellWord(visible(request))}`),
    ],
    plans.map(card),
    plans.length === 0 && div("card", empty("ask", visible(question ?? "No command fits this"))),
  ];
};

function requestForm(value: string): HTMLElement {
  const input = h("input", {
    type: "search",
    class: "grow",
    value,
    maxlength: 500,
    required: true,
    placeholder: "Bring back budget.ods as it was yesterday",
    "aria-label": "Ask Lux9",
  });
  function onsubmit(event: Event): void {
    event.preventDefault();
    location.hash = `${link("ask")}?${new URLSearchParams({ request: input.value })}`;
  }
  return h("form", { class: "row", onsubmit }, input, h("button", { class: "primary" }, "Ask"));
}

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
    // Run by itself, a command that changes files would get no snapshot.
    changes ? h("code", {}, command) : copyable(command),
    [missing.length > 0 && `Fill in ${missing.join(" and ")}.`, ...notes, changes && undo].map((text) =>
      text && h("p", { class: "muted" }, visible(text))
    ),
    paths.length > 0 &&
      div("row", paths.map((path) => h("a", { class: "button", href: link("files", path) }, visible(path)))),
  );
}
