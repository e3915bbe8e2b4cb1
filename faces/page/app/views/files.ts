import { apiUrl, type FileInfo, get } from "../base/api.ts";
import { type Child, div, h } from "../base/dom.ts";
import { link, nameOf, parentOf } from "../base/paths.ts";
import type { View, ViewContext } from "../base/view.ts";
import { visible } from "../base/words.ts";
import { listing } from "../folder/listing.ts";
import { pinButton } from "../offline/pin_button.ts";
import { button, iconButton, linkButton, menu, pathHeading } from "../parts/controls.ts";
import { icon } from "../parts/icon.ts";
import { lastListing } from "../folder/entries.ts";

/** The first listing does not wait for these. */
const loadActions = () => import("../folder/actions.ts");
const loadUploads = () => import("../upload/queue.ts");
const loadFileView = () => import("./file.ts");
type Actions = Awaited<ReturnType<typeof loadActions>>;

addEventListener("hashchange", () => lastListing.isPrevious &&= location.hash.startsWith("#/files/"));

export const view: View = async (context) => {
  const { path, signal } = context;
  const info = await get<FileInfo>("stat", { path }, signal);
  return info.type === "directory" ? await folder(context) : (await loadFileView()).file(info, context);
};

/** For a page without a service worker: a browser does not repeat an import that failed while the node was away. */
export function preload(): Promise<unknown> {
  return Promise.all([
    loadActions(),
    loadUploads(),
    loadFileView(),
    import("../folder/thumbnail.ts"),
    import("./places.ts"),
  ]);
}

async function folder(context: ViewContext): Promise<Child> {
  const { path, user, mayChange, signal } = context;
  const { element, refresh } = await listing(context, {
    linkTo: (path) => link("files", path),
    actions: (entry): Child =>
      mayChange && [
        iconButton("edit", `Rename ${visible(entry.name)}`, () => change(({ rename }) => rename(entry))),
        iconButton("remove", `Delete ${visible(entry.name)}`, () => change(({ remove }) => remove([entry]))),
      ],
    selectionActions(chosen, clear): Child {
      const changing = (label: string, act: (actions: Actions) => Promise<unknown>) =>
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
  /** If `act` returns a path, that entry gets the focus. */
  function change(act: (actions: Actions) => Promise<unknown>): Promise<void> {
    return loadActions().then(act).then((result) => refresh(typeof result === "string" ? result : undefined));
  }
  lastListing.isPrevious = false;
  element.addEventListener(
    "click",
    ({ target }) => lastListing.isPrevious = !!(target as Element).closest("a"),
  );
  const forReaders = path !== "/" && [
    linkButton("download", "Download", apiUrl("zip", { path }), `${nameOf(path)}.zip`),
    button([icon("links"), "Share"], async () => (await loadActions()).share(path, true)),
    await pinButton(path, user),
  ];
  if (!mayChange) {
    const warnings = path.startsWith("/snap/") &&
      await (await import("../history/snapshot_warnings.ts")).snapshotWarnings(path, signal);
    return [pathHeading("files", path, forReaders && menu(signal, forReaders)), warnings, element];
  }
  const chooser = h("input", { type: "file", multiple: true, hidden: true, onchange });
  const folderChooser = h("input", { type: "file", webkitdirectory: true, hidden: true, onchange });
  async function onchange({ target }: { target: HTMLInputElement }): Promise<void> {
    const files = [...target.files!];
    target.value = "";
    const { chosenItems, upload } = await loadUploads();
    upload(path, chosenItems(files));
  }
  for (const type of ["dragover", "dragleave", "drop"] as const) {
    addEventListener(type, async (event) => {
      if (!event.dataTransfer?.types.includes("Files")) return;
      event.preventDefault();
      element.classList.toggle("dropping", type === "dragover");
      if (type !== "drop") return;
      // The browser empties the transfer when the event ends.
      const entries = [...event.dataTransfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
      const files = [...event.dataTransfer.files];
      const { droppedItems, upload } = await loadUploads();
      upload(path, await droppedItems(entries, files));
    }, { signal });
  }
  return [
    pathHeading(
      "files",
      path,
      menu(
        signal,
        forReaders,
        button("New folder", () => change(({ newFolder }) => newFolder(path))),
        button("New file", async () => (await loadActions()).newFile(path)),
        button("Upload folder", () => folderChooser.click()),
      ),
      button([icon("upload"), "Upload"], () => chooser.click(), "primary"),
      chooser,
      folderChooser,
    ),
    element,
    h("p", { class: "muted wide hint" }, "Drop files or folders here to upload them."),
  ];
}
