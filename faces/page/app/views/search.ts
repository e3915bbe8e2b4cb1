import { type FileInfo, get, hasStatus, isOffline } from "../base/api.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { isWithin, link, nameOf, parentOf } from "../base/paths.ts";
import { listedPlaces, readPlaces } from "../base/places.ts";
import type { View } from "../base/view.ts";
import { sizeText, visible } from "../base/words.ts";
import { searchContents } from "../folder/hits.ts";
import { pinningUsers } from "../offline/users.ts";
import { empty, heading, linkButton, messageOf, note } from "../parts/controls.ts";
import { icon } from "../parts/icon.ts";

const HITS_MAX = 200;
const INDEXING_MS = 1000;

/** The results of the top field: names in all the user's folders, or on request their contents. */
export const view: View = async ({ query, user, signal }) => {
  const text = query.get("for")?.trim() ?? "";
  const inContents = query.has("contents");
  const address = `${link("search")}?${new URLSearchParams({ for: text })}`;
  if (text === "") return [heading("Search", "Write a part of a name in the search field")];
  await readPlaces().catch((thrown) => hasStatus(thrown, 0) || Promise.reject(thrown));
  const results = h("div", { class: "card", "aria-live": "polite" }, note("Searching…"));
  (inContents ? showContents(results, text, signal) : showNames(results, text, user, signal)).catch((
    thrown,
  ) => fill(results, note(messageOf(thrown))));
  return [
    heading(
      text,
      inContents ? "Search in contents" : "Search in names",
      inContents
        ? linkButton("search", "In names", address)
        : linkButton("search", "In contents", `${address}&contents`),
      linkButton("ask", "Ask Lux9", `${link("ask")}?${new URLSearchParams({ request: text })}`),
    ),
    results,
  ];
};

/** Each folder has a search of its own, so that a large or absent one does not hide the hits of the others. */
async function showNames(
  results: HTMLElement,
  name: string,
  user: string,
  signal: AbortSignal,
): Promise<void> {
  const pins = isOffline() && pinningUsers().includes(user)
    ? await (await import("../offline/pinned.ts")).pinnedOf(user).store.pins()
    : [];
  const paths = (pins.length > 0 ? pins : listedPlaces()).map(({ path }) => path);
  if (paths.length === 0) paths.push("/");
  const tops = paths.filter((path) => !paths.some((other) => other !== path && isWithin(path, other)));
  const list = h("ul", { class: "list" });
  const notes: Child[] = [note(pins.length > 0 && "Offline, only the offline folders are searched.")];
  results.prepend(list);
  await Promise.all(tops.map(async (path) => {
    if (nameOf(path).toLowerCase().includes(name.toLowerCase())) {
      list.append(row({ path, type: "directory", size: 0 }));
    }
    try {
      const found = await get<{ entries: FileInfo[]; complete: boolean }>("search", {
        path,
        name,
        limit: String(HITS_MAX),
      }, signal);
      list.append(...found.entries.map(row));
      if (!found.complete) {
        notes.push(note(`There may be more in ${visible(path)}. Search there, or for a longer name.`));
      }
    } catch (thrown) {
      notes.push(note(`${visible(path)} was not searched. ${messageOf(thrown)}`));
    }
  }));
  const hint = "Write a part of a name, or a pattern with * and ?, such as *.pdf.";
  fill(results, list.hasChildNodes() ? list : empty("search", "No name matches", hint), notes);
}

async function showContents(results: HTMLElement, words: string, signal: AbortSignal): Promise<void> {
  for (;;) {
    const { content, isComplete } = await searchContents("/", words, (path) => link("files", path), signal);
    fill(results, content);
    if (isComplete) return;
    await new Promise((wake) => setTimeout(wake, INDEXING_MS));
  }
}

function row({ path, type, size }: Pick<FileInfo, "path" | "type" | "size">): HTMLElement {
  return h(
    "li",
    {},
    h(
      "a",
      { class: "grow", href: link("files", path) },
      icon(type === "directory" ? "files" : "file"),
      div("", visible(nameOf(path)), div("muted", visible(parentOf(path)))),
    ),
    type === "file" && span("muted", sizeText(size)),
  );
}
