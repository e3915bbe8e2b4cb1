/** The parts that all lists of History share. */
import { apiUrl, fileUrl } from "../base/api.ts";
import { type Child, div, h, span } from "../base/dom.ts";
import { link, nameOf } from "../base/paths.ts";
import { visible } from "../base/words.ts";
import { button } from "../parts/controls.ts";
import { icon, type IconName } from "../parts/icon.ts";
import { downloadWhole } from "./download_whole.ts";
import { askRestore, type RestoreChoice } from "./restore_dialog.ts";

export function row(
  symbol: IconName,
  title: Child,
  facts: readonly (string | false | undefined)[],
  ...controls: Child[]
): HTMLElement {
  return div(
    "past-row",
    icon(symbol),
    div(
      "grow",
      div("past-title", title),
      div("muted past-facts", facts.map((fact) => fact && span("", visible(fact)))),
    ),
    div("row", controls),
  );
}

/** A version's own path may be only a number, so the file is saved under the name of `path`. */
export function downloadLink(
  { path, source, type }: { path: string; source: string; type: string },
  what: string,
): Child {
  if (type !== "file" && type !== "directory") return undefined;
  const href = type === "file" ? fileUrl(source) : apiUrl("zip", { path: source });
  return h("a", {
    class: "button quiet",
    href,
    download: nameOf(path),
    "aria-label": `Download ${what}`,
    title: "Download",
    onclick: type === "file" ? (event: Event) => downloadWhole(event, source, nameOf(path)) : undefined,
  }, icon("download"));
}

export function restoreButton(choice: RestoreChoice, what = choice.what): HTMLElement {
  return Object.assign(button("Restore", () => askRestore(choice)), { ariaLabel: `Restore ${what}` });
}

/** The address of a folder in an earlier state. */
export function earlierLink(path: string, source: string, title: string): string {
  return `${link("time", path)}?${new URLSearchParams({ source, title })}`;
}

/** Its content is made when it is first opened. */
export function expander(label: string, content: () => Child | Promise<Child>, open = false): HTMLElement {
  const details = h("details", { open }, h("summary", {}, label));
  details.addEventListener("toggle", async () => details.append(div("past-inside", await content())), {
    once: true,
  });
  return details;
}
