import { type FileInfo, get } from "../base/api.ts";
import { type Child, div, h, span } from "../base/dom.ts";
import { join, nameOf } from "../base/paths.ts";
import type { ViewContext } from "../base/view.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { empty, failure } from "../parts/controls.ts";
import { preview } from "../parts/preview.ts";
import { pagedList } from "./paged_list.ts";
import { downloadLink, earlierLink, expander, restoreButton, row } from "./rows.ts";

/** Browses a folder in history or in a restore point. `state` says which one that is. */
export function earlierFolder(
  { path, mayChange, signal }: ViewContext,
  source: string,
  state: string,
): Child {
  function controlsOf(item: { path: string; source: string; type: string }): Child {
    const what = visible(nameOf(item.path));
    return [
      downloadLink(item, what),
      mayChange && restoreButton({ what, state, items: [item], isVersion: item.type === "file" }),
    ];
  }
  function draw({ name, path: source, type, size, modified }: FileInfo): HTMLElement {
    const item = { path: join(path, name), source, type };
    if (type === "directory") {
      return row("files", h("a", { href: earlierLink(item.path, source, state) }, visible(name)), [
        timeText(modified),
      ], controlsOf(item));
    }
    return div(
      "",
      row("file", visible(name), [timeText(modified), sizeText(size)], controlsOf(item)),
      type === "file" && expander("Preview", () => preview(source, signal).catch(failure)),
    );
  }
  const { element } = pagedList<FileInfo>({
    read: (cursor) =>
      get("list", { path: source, sort: "name", limit: "500", ...cursor && { cursor } }, signal),
    draw,
    empty: () => empty("files", "This folder was empty"),
    moreLabel: "Show more",
  });
  return [
    div("banner", span("grow", visible(state)), controlsOf({ path, source, type: "directory" })),
    element,
  ];
}
