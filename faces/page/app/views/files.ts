import { apiUrl, type FileInfo, get } from "../base/api.ts";
import { type Child, div, h } from "../base/dom.ts";
import { link, nameOf, parentOf } from "../base/paths.ts";
import type { Place, View } from "../base/view.ts";
import { visible } from "../base/words.ts";
import { droppedItems, type Item } from "../folder/dropped_items.ts";
import { listing } from "../folder/listing.ts";
import { pinButton } from "../offline/pin_button.ts";
import { button, iconButton, linkButton, pathHeading } from "../parts/controls.ts";
import { icon } from "../parts/icon.ts";

/** The first listing does not wait for these. */
const loadActions = () => import("../folder/actions.ts");
const loadFileView = () => import("./file.ts");
type Actions = Awaited<ReturnType<typeof loadActions>>;

export const view: View = async (place) => {
  const { path, signal } = place;
  const info = await get<FileInfo>("stat", { path }, signal);
  return info.type === "directory" ? await folder(place) : (await loadFileView()).file(info, place);
};

/** For a page without a service worker: a browser does not repeat an import that failed while the node was away. */
export function preload(): Promise<unknown> {
  return Promise.all([loadActions(), loadFileView()]);
}

async function folder(place: Place): Promise<Child> {
  const { path, user, mayChange, signal } = place;
  const { element, refresh } = await listing(place, {
    linkTo: (path) => link("files", path),
    actions: (entry): Child =>
      mayChange && [
        iconButton("edit", `Rename ${visible(entry.name)}`, () => change(({ rename }) => rename(entry))),
        iconButton("remove", `Delete ${visible(entry.name)}`, () => change(({ remove }) => remove([entry]))),
      ],
    selectionActions(chosen, clear): Child {
      const changing = (label: string, act: (actions: Actions) => Promise<boolean>) =>
        button(label, () => change(async (actions) => await act(actions) && clear()));
      return div(
        "row",
        mayChange && changing("Move", ({ transfer }) => transfer("move", path, chosen)),
        changing("Copy", ({ transfer }) => transfer("copy", path, chosen)),
        chosen.every((one) => parentOf(one.path) === path) &&
          button("Download", async () => (await loadActions()).downloadZip(path, chosen)),
        mayChange && chosen.length === 1 && changing("Rename", ({ rename }) => rename(chosen[0])),
        mayChange && changing("Delete", ({ remove }) => remove(chosen)),
      );
    },
  });
  function change(act: (actions: Actions) => Promise<unknown>): Promise<void> {
    return loadActions().then(act).then(refresh);
  }
  const uploadHere = (items: Item[]) => change(({ upload }) => upload(path, items));
  const forReaders = path !== "/" && [
    linkButton("download", "Download", apiUrl("zip", { path }), `${nameOf(path)}.zip`),
    button([icon("links"), "Share"], async () => (await loadActions()).share(path)),
    await pinButton(path, user),
  ];
  if (!mayChange) return [pathHeading("files", path, forReaders), element];
  const chooser = h("input", { type: "file", multiple: true, hidden: true, onchange });
  async function onchange(): Promise<void> {
    const items = [...chooser.files!].map((file) => ({ name: file.name, file }));
    chooser.value = "";
    await uploadHere(items);
  }
  for (const type of ["dragover", "dragleave", "drop"] as const) {
    addEventListener(type, async (event) => {
      if (!event.dataTransfer?.types.includes("Files")) return;
      event.preventDefault();
      element.classList.toggle("dropping", type === "dragover");
      if (type === "drop") await uploadHere(await droppedItems(event.dataTransfer));
    }, { signal });
  }
  return [
    pathHeading(
      "files",
      path,
      forReaders,
      button("New folder", () => change(({ newFolder }) => newFolder(path))),
      button("New file", async () => (await loadActions()).newFile(path)),
      button([icon("upload"), "Upload"], () => chooser.click(), "primary"),
      chooser,
    ),
    element,
    h("p", { class: "muted wide hint" }, "Drop files or folders here to upload them."),
  ];
}
