import { type FileInfo, get } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, fill, h } from "../base/dom.ts";
import { rewriteAddress } from "../base/history.ts";
import { join } from "../base/paths.ts";
import { latest, type ViewContext } from "../base/view.ts";
import { plural } from "../base/words.ts";
import { button, empty, failure, iconButton, note } from "../parts/controls.ts";
import { type Entries, ENTRIES_STEP, lastListing, readFolder } from "./entries.ts";
import { entryRow, isPhoto } from "./entry_row.ts";
import { longList } from "./long_list.ts";
import { changeDisplay, displayOf, type FolderDisplay } from "./display.ts";
import { type Order, ORDERS, sorted } from "./order.ts";
import { selection, type SelectionActions } from "./selection.ts";

const TYPING_MS = 200;
const INDEXING_MS = 1000;
/** With this many pictures, and more pictures than other entries, a folder has tiles. */
const ALBUM_PHOTOS_MIN = 4;

interface ListingOptions {
  linkTo(path: string): string;
  actions?(entry: FileInfo): Child;
  /** Without them, entries cannot be selected. */
  readonly selectionActions?: SelectionActions;
}

/** A folder's entries, kept current, with a search below it. The address holds the search. */
export async function listing(
  { path, query, isReturn, signal }: ViewContext,
  { linkTo, actions, selectionActions }: ListingOptions,
): Promise<{ element: HTMLElement; refresh(focusedPath?: string): Promise<void> }> {
  const next = latest(signal);
  const list = longList(signal, (entry: FileInfo) => JSON.stringify([entry, isComputed(entry)]), row);
  const marks = selectionActions && selection(list, signal, selectionActions);
  const below = div("");
  const layout = div("");
  const count = h("span", { class: "muted tally", role: "status" });
  const search = h("input", {
    type: "search",
    class: "grow",
    placeholder: "Search here",
    "aria-label": "Search this folder",
    value: query.get("search") ?? "",
    oninput: () => refreshIn(TYPING_MS),
  });
  const inContents = h("input", {
    type: "checkbox",
    checked: query.has("contents"),
    onchange: () => refreshIn(0),
  });
  const order = h(
    "select",
    { "aria-label": "Order", onchange: (): void => restyle({ order: order.value as Order }) },
    Object.keys(ORDERS).map((name) => h("option", { selected: name === displayOf(path).order }, name)),
  );
  const listingKey = () => JSON.stringify([path, search.value]);
  let shown: Entries | undefined;
  let paths = new Set<string>();
  let hasTiles = false;
  let wantedFocus: string | undefined;
  let entriesMax = ENTRIES_STEP;
  let timer: ReturnType<typeof setTimeout>;

  function isComputed(entry: FileInfo): boolean {
    return paths.has(`${entry.path}.fn`) && !(entry.mode & 0o222);
  }

  function row(entry: FileInfo): HTMLElement {
    return entryRow(entry, {
      label: entry.path.slice(join(path, "").length),
      href: linkTo(entry.path),
      isTile: hasTiles,
      isComputed: isComputed(entry),
      checkbox: marks?.checkbox(entry),
      actions: !hasTiles && actions?.(entry),
    });
  }

  function restyle(change: Partial<FolderDisplay>): void {
    changeDisplay(path, change);
    if (shown) draw(shown);
  }

  function draw({ entries: all, isComplete }: Entries): void {
    const display = displayOf(path);
    const entries = sorted(all, display.order);
    const photos = entries.filter(isPhoto).length;
    hasTiles = display.hasTiles ?? (photos >= ALBUM_PHOTOS_MIN && photos > entries.length / 2);
    paths = new Set(entries.map((entry) => entry.path));
    lastListing.key = listingKey();
    lastListing.shown = shown = { entries, isComplete };
    count.textContent = plural(entries.length, "item") + (isComplete ? "" : " so far");
    order.hidden = false;
    fill(
      layout,
      iconButton(
        hasTiles ? "rows" : "tiles",
        hasTiles ? "Show a list" : "Show thumbnails",
        () => restyle({ hasTiles: !hasTiles }),
      ),
    );
    list.show(entries, `entries ${hasTiles ? "tiles" : "rows"}`);
    marks?.update(entries);
    if (wantedFocus && paths.has(wantedFocus)) {
      list.focus(entries.findIndex((one) => one.path === wantedFocus));
    }
    wantedFocus = undefined;
    fill(
      below,
      entries.length === 0 && empty("files", search.value ? "No name matches" : "This folder is empty"),
      !isComplete && search.value &&
        note("The search stopped early. Search in a smaller folder, or for a longer name."),
      !isComplete && entries.length >= entriesMax && div(
        "toolbar",
        button("Show more", () => {
          entriesMax += ENTRIES_STEP;
          return refresh();
        }),
      ),
    );
  }

  /** Shows something else in place of the entries. */
  function replaceEntries(content: Child, countText = ""): void {
    lastListing.key = lastListing.shown = shown = undefined;
    list.show([], "entries rows");
    marks?.update([]);
    count.textContent = countText;
    order.hidden = true;
    fill(layout);
    fill(below, content);
  }

  async function refresh(onMore?: (some: Entries) => void): Promise<void> {
    const signal = next();
    if (!search.value.trim()) return draw(await readFolder(path, signal, { entriesMax, onMore }));
    if (inContents.checked) {
      const { searchContents } = await import("./hits.ts");
      const found = await searchContents(path, search.value, linkTo, signal);
      if (!found.isComplete) refreshIn(INDEXING_MS);
      return replaceEntries(found.content, found.count);
    }
    const { entries, complete } = await get<{ entries: FileInfo[]; complete: boolean }>(
      "search",
      { path, name: search.value, limit: "1000" },
      signal,
    );
    draw({ entries, isComplete: complete });
  }

  function refreshIn(ms: number): void {
    clearTimeout(timer);
    timer = setTimeout(() => {
      if (signal.aborted) return;
      for (const name of ["search", "contents"]) query.delete(name);
      if (search.value) query.set("search", search.value);
      if (inContents.checked) query.set("contents", "");
      rewriteAddress(`${location.hash.split("?")[0] || linkTo(path).split("?")[0]}?${query}`);
      refresh().catch(showFailure);
    }, ms);
  }

  function showFailure(thrown: Error): void {
    if (thrown.name !== "AbortError") replaceEntries(failure(thrown));
  }

  onChange(path, signal, refresh);
  if (isReturn && lastListing.key === listingKey() && !inContents.checked) {
    draw(lastListing.shown!);
    refresh().catch(showFailure);
  } else {
    // The spot to return to may be on any page of a large folder. Otherwise the first page will do.
    await new Promise<void>((done) => {
      const onMore = (some: Entries) => done(draw(some));
      refresh(isReturn ? undefined : onMore).catch(showFailure).finally(done);
    });
  }
  const card = div(
    "card",
    div(
      "toolbar arrange",
      marks?.all,
      search,
      h("label", { class: "switch" }, inContents, "In contents"),
      count,
      order,
      layout,
    ),
    list.element,
    below,
  );
  return {
    element: div("stack listing", card, marks?.bar),
    async refresh(focusedPath) {
      wantedFocus = focusedPath;
      await refresh();
    },
  };
}
