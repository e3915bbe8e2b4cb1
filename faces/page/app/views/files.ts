import { type FileInfo, fileUrl, get, post, request, write } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, fill, h } from "../base/dom.ts";
import { join, link, parentOf } from "../base/paths.ts";
import { latest, type Place, type View } from "../base/view.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { readVersion } from "../parts/comparison.ts";
import { button, failure, iconButton, linkButton, note, pathHeading } from "../parts/controls.ts";
import { askName, dialog } from "../parts/dialog.ts";
import { editor } from "../parts/editor.ts";
import { icon } from "../parts/icon.ts";
import { listing } from "../parts/listing.ts";
import { mayBeText, preview } from "../parts/preview.ts";
import { droppedItems, upload } from "../parts/upload.ts";

export const view: View = async (place) => {
  const { path, signal } = place;
  const info = await get<FileInfo>("stat", { path }, signal);
  return info.type === "directory" ? await folder(place) : file(info, place);
};

async function folder({ path, mayChange, signal }: Place): Promise<Child> {
  const { element, refresh } = await listing(path, signal, {
    linkTo: (path) => link("files", path),
    actions: (entry): Child =>
      mayChange && [
        iconButton("edit", `Rename ${visible(entry.name)}`, () => rename(entry).then(refresh)),
        iconButton("remove", `Delete ${visible(entry.name)}`, () => remove(entry).then(refresh)),
      ],
  });
  if (!mayChange) return [pathHeading("files", path), element];
  const chooser = h("input", { type: "file", multiple: true, hidden: true, onchange });
  async function onchange(): Promise<void> {
    const items = [...chooser.files!].map((file) => ({ name: file.name, file }));
    chooser.value = "";
    await upload(path, items).then(refresh);
  }
  for (const type of ["dragover", "dragleave", "drop"] as const) {
    addEventListener(type, async (event) => {
      if (!event.dataTransfer?.types.includes("Files")) return;
      event.preventDefault();
      element.classList.toggle("dropping", type === "dragover");
      if (type === "drop") await upload(path, await droppedItems(event.dataTransfer)).then(refresh);
    }, { signal });
  }
  const newFolder = () =>
    askName("New folder", "Create", "", (name) => post("mkdir", { path: join(path, name) })).then(refresh);
  const newFile = () =>
    askName("New file", "Create", "", async (name) => {
      await write(join(path, name), "");
      location.hash = link("files", join(path, name));
    });
  return [
    pathHeading(
      "files",
      path,
      button("New folder", newFolder),
      button("New file", newFile),
      button([icon("upload"), "Upload"], () => chooser.click(), "primary"),
      chooser,
    ),
    element,
    h("p", { class: "muted wide hint" }, "Drop files or folders here to upload them."),
  ];
}

function rename({ path, name }: FileInfo): Promise<boolean> {
  return askName(
    `Rename ${visible(name)}`,
    "Rename",
    name,
    (to) => to === name || post("move", { from: path, to: join(parentOf(path), to), overwrite: false }),
  );
}

function remove({ path, name, type }: FileInfo): Promise<boolean> {
  return dialog(
    `Delete ${visible(name)}${type === "directory" ? " and all in it" : ""}?`,
    h("p", {}, "In a volume, Time can bring it back. Elsewhere it is gone for good."),
    {
      Delete: () => request(`${fileUrl(path)}?recursive=true`, { method: "DELETE" }),
    },
  );
}

function file({ name, mode, etag }: FileInfo, { path, mayChange, signal }: Place): Child {
  const next = latest(signal);
  const body = div("card", note("Reading…"));
  const isEditing = () => body.querySelector("textarea") !== null;

  async function show(): Promise<void> {
    const signal = next();
    try {
      const [{ size, modified }, shown] = await Promise.all([
        get<FileInfo>("stat", { path }, signal),
        preview(path, signal),
      ]);
      fill(body, div("bar-title", `${sizeText(size)} · ${timeText(modified)}`), shown);
    } catch (thrown) {
      if (!signal.aborted) fill(body, failure(thrown));
    }
  }

  async function edit(): Promise<void> {
    if (isEditing()) return;
    const element = editor(await readVersion(path, signal) ?? { path }, { onClose: show });
    next();
    fill(body, element);
  }

  show();
  onChange(path, signal, async () => isEditing() ? undefined : await show());
  const isWritable = etag !== undefined && (mode & 0o222) !== 0;
  return [
    pathHeading(
      "files",
      path,
      isWritable && linkButton("time", "History", link("time", path)),
      linkButton("download", "Download", `${fileUrl(path)}?download=true`, name),
      isWritable && mayChange && mayBeText(path) && button([icon("edit"), "Edit"], edit, "primary"),
    ),
    body,
  ];
}
