import { type FileInfo, fileUrl, get } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { join } from "../base/paths.ts";
import { latest } from "../base/view.ts";
import { plural, sizeText, timeText, visible } from "../base/words.ts";
import { button, empty, note } from "./controls.ts";
import { icon } from "./icon.ts";

const PAGE_ENTRIES = 1000;
const TYPING_MS = 200;
const { compare } = new Intl.Collator(undefined, { numeric: true });

interface Page {
  readonly entries: FileInfo[];
  readonly next?: string;
  readonly complete?: boolean;
}

interface ListingOptions {
  linkTo(path: string): string;
  actions?(entry: FileInfo): Child;
}

/** A folder's entries, kept current, with a search by name below it. */
export async function listing(
  path: string,
  signal: AbortSignal,
  { linkTo, actions }: ListingOptions,
): Promise<{ element: HTMLElement; refresh(): Promise<void> }> {
  const next = latest(signal);
  const body = div("");
  const count = h("span", { class: "muted", role: "status" });
  const search = h("input", {
    type: "search",
    class: "grow",
    placeholder: "Search by name",
    "aria-label": "Search by name",
    oninput,
  });
  let pages = 1;
  let shown = "";
  let timer: ReturnType<typeof setTimeout>;

  function oninput(): void {
    clearTimeout(timer);
    timer = setTimeout(refresh, TYPING_MS);
  }

  async function load(signal: AbortSignal): Promise<Page> {
    if (search.value) return await get("search", { path, name: search.value }, signal);
    let all: Page = { entries: [] };
    for (let i = 0; i === 0 || i < pages && all.next; i++) {
      const page = await get<Page>("list", {
        path,
        sort: "name",
        limit: String(PAGE_ENTRIES),
        ...all.next && { cursor: all.next },
      }, signal);
      all = { entries: all.entries.concat(page.entries), next: page.next };
    }
    return all;
  }

  async function refresh(): Promise<void> {
    const page = await load(next());
    const state = JSON.stringify([page, search.value]);
    if (state === shown) return;
    shown = state;
    const entries = page.entries.sort((a, b) =>
      Number(b.type === "directory") - Number(a.type === "directory") || compare(a.path, b.path)
    );
    const paths = new Set(entries.map((entry) => entry.path));
    count.textContent = plural(entries.length, "item") +
      (page.next || page.complete === false ? " so far" : "");
    fill(
      body,
      entries.length === 0 ? empty("files", search.value ? "No name matches" : "This folder is empty") : h(
        "ul",
        { class: "list", onkeydown },
        entries.map((entry) => row(entry, paths.has(`${entry.path}.fn`) && !(entry.mode & 0o222))),
      ),
      page.complete === false &&
        note("The search stopped early. Search in a smaller folder, or for a longer name."),
      page.next && div(
        "toolbar",
        button("Show more", () => {
          pages++;
          return refresh();
        }),
      ),
    );
  }

  function row(entry: FileInfo, isComputed: boolean): HTMLElement {
    const isFolder = entry.type === "directory";
    function ondragstart({ dataTransfer }: DragEvent): void {
      // Chromium downloads the file to where it is dropped. Colons part the three fields.
      dataTransfer!.setData(
        "DownloadURL",
        `application/octet-stream:${entry.name.replaceAll(":", "_")}:${location.origin}${
          fileUrl(entry.path)
        }`,
      );
    }
    return h(
      "li",
      {},
      h(
        "a",
        { class: "grow", href: linkTo(entry.path), ondragstart: !isFolder && ondragstart },
        icon(isFolder ? "files" : isComputed ? "compute" : "file"),
        span("", visible(entry.path.slice(join(path, "").length))),
      ),
      isComputed && span("tag wide", "computed"),
      span("muted size", !isFolder && entry.etag && sizeText(entry.size)),
      span("muted wide", timeText(entry.modified)),
      actions && div("actions", !isComputed && actions(entry)),
    );
  }

  onChange(path, signal, refresh);
  await refresh();
  return { element: div("card", div("toolbar", search, count), body), refresh };
}

function onkeydown(event: KeyboardEvent): void {
  const row = (event.target as Element).closest("li");
  const to = event.key === "ArrowDown"
    ? row?.nextElementSibling
    : event.key === "ArrowUp" && row?.previousElementSibling;
  if (!to) return;
  event.preventDefault();
  to.querySelector("a")!.focus();
}
