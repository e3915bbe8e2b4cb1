import { apiUrl, type FileInfo, fileUrl, get, post, write } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { join, link, nameOf, parentOf } from "../base/paths.ts";
import { latest, type Place, type View } from "../base/view.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { downloadZip, remove, rename, transfer } from "../folder/actions.ts";
import { listing } from "../folder/listing.ts";
import { neighbours } from "../folder/neighbours.ts";
import { share } from "../folder/share.ts";
import { droppedItems, upload } from "../folder/upload.ts";
import { pinButton } from "../offline/pin_button.ts";
import { readVersion } from "../parts/comparison.ts";
import { button, failure, iconButton, linkButton, note, pathHeading } from "../parts/controls.ts";
import { askName } from "../parts/dialog.ts";
import { editor } from "../parts/editor.ts";
import { icon } from "../parts/icon.ts";
import { mayBeText, preview } from "../parts/preview.ts";

export const view: View = async (place) => {
  const { path, signal } = place;
  const info = await get<FileInfo>("stat", { path }, signal);
  return info.type === "directory" ? await folder(place) : file(info, place);
};

async function folder(place: Place): Promise<Child> {
  const { path, user, mayChange, signal } = place;
  const { element, refresh } = await listing(place, {
    linkTo: (path) => link("files", path),
    actions: (entry): Child =>
      mayChange && [
        iconButton("edit", `Rename ${visible(entry.name)}`, () => rename(entry).then(refresh)),
        iconButton("remove", `Delete ${visible(entry.name)}`, () => remove([entry]).then(refresh)),
      ],
    selectionActions(chosen, clear): Child {
      const changing = (label: string, act: () => Promise<boolean>) =>
        button(label, async () => {
          if (await act()) clear();
          await refresh();
        });
      return div(
        "row",
        mayChange && changing("Move", () => transfer("move", path, chosen)),
        changing("Copy", () => transfer("copy", path, chosen)),
        chosen.every((one) => parentOf(one.path) === path) && button("Zip", () => downloadZip(path, chosen)),
        mayChange && chosen.length === 1 && changing("Rename", () => rename(chosen[0])),
        mayChange && changing("Delete", () => remove(chosen)),
      );
    },
  });
  const forReaders = path !== "/" && [
    linkButton("download", "Zip", apiUrl("zip", { path }), `${nameOf(path)}.zip`),
    shareButton(path),
    await pinButton(path, user),
  ];
  if (!mayChange) return [pathHeading("files", path, forReaders), element];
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
      forReaders,
      button("New folder", newFolder),
      button("New file", newFile),
      button([icon("upload"), "Upload"], () => chooser.click(), "primary"),
      chooser,
    ),
    element,
    h("p", { class: "muted wide hint" }, "Drop files or folders here to upload them."),
  ];
}

function shareButton(path: string): Child {
  return button([icon("links"), "Share"], () => share(path));
}

function file({ name, mode, etag }: FileInfo, { path, mayChange, signal }: Place): Child {
  const next = latest(signal);
  const [facts, body] = [span("grow"), div("", note("Reading…"))];
  const isEditing = () => body.querySelector("textarea") !== null;

  async function show(): Promise<void> {
    const signal = next();
    try {
      const [{ size, modified }, shown] = await Promise.all([
        get<FileInfo>("stat", { path }, signal),
        preview(path, signal),
      ]);
      facts.textContent = `${sizeText(size)} · ${timeText(modified)}`;
      fill(body, shown);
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
      shareButton(path),
      isWritable && mayChange && mayBeText(path) && button([icon("edit"), "Edit"], edit, "primary"),
    ),
    div("card", div("bar-title row file-bar", facts, neighbours(path, signal)), body),
  ];
}
