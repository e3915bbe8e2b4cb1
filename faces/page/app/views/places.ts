import { onChange } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { link, nameOf } from "../base/paths.ts";
import { listedPlaces, readPlaces, type UserFolder } from "../base/places.ts";
import { visible } from "../base/words.ts";
import { heading, linkButton } from "../parts/controls.ts";
import { icon } from "../parts/icon.ts";
import type { Destination } from "../parts/navigation.ts";

const TAGS = { synced: "Synced", shared: "Shared", served: "Served", volume: "", other: "" };

/** The user's folders. A view that needs a path shows this when its address has none. */
export function placeList({ name, title }: Destination, signal: AbortSignal): Child {
  const query = location.hash.replace(/^[^?]*/, "");
  const list = h("ul", { class: "list places" });
  const row = ({ path, kind, folder }: UserFolder) =>
    h(
      "li",
      {},
      h(
        "a",
        { class: "grow", href: link(name, path) + query },
        icon("files"),
        div("", h("strong", {}, visible(nameOf(path) || "/")), div("muted", visible(folder ?? path))),
      ),
      TAGS[kind] && span("tag", TAGS[kind]),
    );
  let shown = "";
  function draw(): void {
    const places = listedPlaces().sort((a, b) => nameOf(a.path).localeCompare(nameOf(b.path)));
    if (shown !== JSON.stringify(places)) fill(list, places.map(row));
    shown = JSON.stringify(places);
  }
  draw();
  onChange("/", signal, () => readPlaces().then(draw));
  return [
    name === "files"
      ? heading(title, "Your folders", linkButton("node", "All files", link("files")))
      : heading(title, "Choose a folder"),
    div("card", list),
  ];
}
