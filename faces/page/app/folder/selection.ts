import type { FileInfo } from "../base/api.ts";
import { type Child, fill, h, span } from "../base/dom.ts";
import { visible } from "../base/words.ts";
import { iconButton } from "../parts/controls.ts";
import type { LongList } from "./long_list.ts";

export type SelectionActions = (chosen: readonly FileInfo[], clear: () => void) => Child;

export interface Selection {
  /** The actions for the chosen entries. Hidden while there are none. */
  readonly bar: HTMLElement;
  readonly all: HTMLElement;
  checkbox(entry: FileInfo): HTMLElement;
  /** Entries that are no longer listed lose their mark, so that no action reaches a file out of sight. */
  update(entries: readonly FileInfo[]): void;
}

/** The marks of a listing. Shift extends them from the last one, and Escape clears them. */
export function selection(
  list: LongList<FileInfo>,
  signal: AbortSignal,
  actions: SelectionActions,
): Selection {
  const bar = h("div", { class: "selection", role: "group", "aria-label": "Selection", hidden: true });
  const all = h("input", {
    type: "checkbox",
    "aria-label": "Select all",
    onchange: (): void => choose(all.checked ? entries : []),
  });
  let entries: readonly FileInfo[] = [];
  let paths = new Set<string>();
  let anchor: string | undefined;
  const clear = () => choose([]);
  const marked = () => entries.filter(({ path }) => paths.has(path));

  function choose(chosen: readonly FileInfo[]): void {
    paths = new Set(chosen.map(({ path }) => path));
    for (const [{ path }, row] of list.drawn()) row.querySelector("input")!.checked = paths.has(path);
    all.checked = paths.size > 0 && paths.size === entries.length;
    all.indeterminate = paths.size > 0 && !all.checked;
    if (paths.size === 0 && bar.contains(document.activeElement)) all.focus({ preventScroll: true });
    bar.hidden = paths.size === 0;
    fill(
      bar,
      paths.size > 0 && [
        iconButton("close", "Clear the selection", clear),
        span("grow", `${paths.size.toLocaleString()} selected`),
        actions(chosen, clear),
      ],
    );
  }

  function toggle(path: string, isRange: boolean): void {
    const isWanted = !paths.has(path);
    const ends = [path, isRange ? anchor : path].map((end) => entries.findIndex((one) => one.path === end))
      .filter((index) => index >= 0);
    for (const one of entries.slice(Math.min(...ends), Math.max(...ends) + 1)) {
      paths[isWanted ? "add" : "delete"](one.path);
    }
    anchor = path;
    choose(marked());
  }

  addEventListener("keydown", ({ key }) => {
    if (key === "Escape" && !document.querySelector("dialog")) clear();
  }, { signal });
  return {
    bar,
    all: h("label", { class: "mark" }, all),
    checkbox: ({ path, name }) =>
      h(
        "label",
        { class: "mark" },
        h("input", {
          type: "checkbox",
          "aria-label": `Select ${visible(name)}`,
          checked: paths.has(path),
          onclick: ({ shiftKey }: MouseEvent) => toggle(path, shiftKey),
        }),
      ),
    update(listed) {
      entries = listed;
      all.disabled = listed.length === 0;
      choose(marked());
    },
  };
}
