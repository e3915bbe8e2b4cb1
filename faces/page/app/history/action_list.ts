import { get } from "../base/api.ts";
import { onChange, poll } from "../base/changes.ts";
import { type Child, div, fill, h } from "../base/dom.ts";
import { readOverview } from "../base/overview.ts";
import { isWithin, join, link } from "../base/paths.ts";
import type { ViewContext } from "../base/view.ts";
import { plural, sizeText, timeText, visible } from "../base/words.ts";
import { empty, note } from "../parts/controls.ts";
import { pagedList } from "./paged_list.ts";
import { downloadLink, earlierLink, expander, restoreButton, row } from "./rows.ts";

interface Item {
  readonly path: string;
  readonly type: string;
  readonly source: string;
  readonly files: number;
  readonly size: number;
  readonly formerName?: string;
}

interface Action {
  readonly kind: keyof typeof KINDS;
  readonly time: string;
  readonly node?: string;
  readonly before?: string;
  readonly overlaps?: boolean;
  readonly files: number;
  readonly size: number;
  readonly itemCount: number;
  readonly items: Item[];
}

const KINDS = {
  added: { verb: "Added", symbol: "add" },
  changed: { verb: "Changed", symbol: "edit" },
  moved: { verb: "Moved", symbol: "next" },
  removed: { verb: "Deleted", symbol: "remove" },
} as const;
const NAMED_MAX = 3;

/** What was done in a folder, or only the deletions whose files are still missing. */
export function actionList(context: ViewContext, onlyDeleted: boolean): Child {
  const { path, signal } = context;
  const { element, refresh } = pagedList<Action>({
    async read(cursor) {
      const query = { path, ...onlyDeleted && { only: "deleted" }, ...cursor && { cursor } };
      const { actions, next } = await get<{ actions: Action[]; next?: number }>(
        "history/actions",
        query,
        signal,
      );
      return { entries: actions, next };
    },
    draw: (action) => actionRow(action, context, onlyDeleted),
    select: onlyDeleted ? withoutRepeats : undefined,
    empty: () =>
      empty(
        "time",
        onlyDeleted ? "No deleted files" : "No changes",
        "History has none for this folder. Backups may reach further back.",
      ),
    moreLabel: "Show older",
  });
  onChange(path, signal, refresh);
  return [context.isOwner && folderWarnings(context), element];
}

/** A name that was deleted several times is offered as it last was. */
function withoutRepeats(actions: Action[]): Action[] {
  const seen = new Set<string>();
  return actions.filter(({ items }) => {
    const count = seen.size;
    for (const { path } of items) seen.add(path);
    return seen.size > count;
  });
}

/** Files that vanished from a disk are not in this list while their folder is missing or holds the deletion back. */
function folderWarnings({ path, signal }: ViewContext): HTMLElement {
  const element = div("");
  async function refresh(): Promise<void> {
    const failing = (await readOverview(signal)).lines.filter(({ level, folder }) =>
      level === "attention" && folder && (isWithin(path, folder.path) || isWithin(folder.path, path))
    );
    const banners = div(
      "stack",
      failing.map(({ name, text }) =>
        div(
          "banner",
          div("grow", visible(`${name}: ${text}. `), h("a", { href: link("overview") }, "See Overview")),
        )
      ),
    );
    if (banners.textContent !== element.textContent) fill(element, failing.length > 0 && banners);
  }
  // The list reports a node that does not answer.
  refresh().catch(() => {});
  poll(signal, refresh);
  return element;
}

function actionRow(action: Action, context: ViewContext, onlyDeleted: boolean): HTMLElement {
  const { kind, node, before, files, size, itemCount, items } = action;
  const { path, mayChange } = context;
  const time = timeText(action.time);
  const state = `As it was ${kind === "removed" ? "before the deletion" : "after the change"} of ${time}`;
  const shortName = (item: Item) => visible(item.path.slice(join(path, "").length));
  const nameLink = (item: Item) =>
    h("a", {
      href: item.type === "directory" ? earlierLink(item.path, item.source, state) : link("time", item.path),
    }, shortName(item));
  const mayRestore = kind === "removed" && mayChange;
  const controlsOf = (item: Item): Child => [
    downloadLink(item, shortName(item)),
    mayRestore && restoreButton({ what: shortName(item), state, items: [item] }),
  ];
  const [first] = items;
  const isOneFile = itemCount === 1 && first.type !== "directory";
  const facts = [time, node, !isOneFile && files > 0 && plural(files, "file"), files > 0 && sizeText(size)];
  const { verb, symbol } = KINDS[kind];
  const beforeLink = !onlyDeleted && !action.overlaps && before &&
    h(
      "a",
      { class: "past-link", href: earlierLink(path, before, `As it was before the change of ${time}`) },
      "Folder before this change",
    );
  if (itemCount === 1) {
    const lead = first.formerName ? `Renamed ${visible(first.formerName)} to ` : `${verb} `;
    return div(
      "",
      row(
        onlyDeleted ? symbolOf(first) : symbol,
        [!onlyDeleted && lead, nameLink(first)],
        facts,
        controlsOf(first),
      ),
      beforeLink,
    );
  }
  const what = plural(itemCount, "item");
  // The folder's earlier state also has the names that are not listed.
  const all = items.length < itemCount && before ? [{ path, source: before }] : items;
  const names = items.slice(0, NAMED_MAX).map(shortName).join(", ") + (itemCount > NAMED_MAX ? ", …" : "");
  return div(
    "",
    row(symbol, `${verb} ${what}`, facts, mayRestore && restoreButton({ what, state, items: all })),
    expander(names, () => [
      items.toSorted((a, b) => a.path.localeCompare(b.path)).map((item) =>
        row(symbolOf(item), nameLink(item), [item.files > 0 && sizeText(item.size)], controlsOf(item))
      ),
      note(items.length < itemCount && `And ${(itemCount - items.length).toLocaleString()} more.`),
    ]),
    beforeLink,
  );
}

function symbolOf({ type }: Item): "files" | "file" {
  return type === "directory" ? "files" : "file";
}
