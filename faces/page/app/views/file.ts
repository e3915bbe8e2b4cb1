import { type FileInfo, fileUrl, find, get } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, fill, span } from "../base/dom.ts";
import { link, parentOf } from "../base/paths.ts";
import { latest, mayLeave, type ViewContext } from "../base/view.ts";
import { sizeText, timeText } from "../base/words.ts";
import { neighbours } from "../folder/neighbours.ts";
import { share } from "../folder/share.ts";
import { readVersion } from "../parts/comparison.ts";
import { button, failure, linkButton, menu, note, pathHeading } from "../parts/controls.ts";
import { documentEditor, editablePathOf } from "../editor/document_editor.ts";
import { editor } from "../editor/editor.ts";
import { icon } from "../parts/icon.ts";
import { fillsWindow, mayBeText, preview } from "../parts/preview.ts";
import { photoControls } from "../folder/photo_controls.ts";
import { remove } from "../folder/actions.ts";
import { lastListing } from "../folder/entries.ts";
import { replaceView } from "../base/history.ts";

export function file(info: FileInfo, { path, mayChange, signal }: ViewContext): Child {
  const { name, mode, etag } = info;
  const next = latest(signal);
  const facts = span("grow");
  const body = div("", note("Reading…"));
  const steps = neighbours(path, signal);
  const isPhoto = fillsWindow(path);
  const isEditing = () => body.querySelector("textarea") !== null;
  const isWritable = etag !== undefined && (mode & 0o222) !== 0;
  const editButton = button([icon("edit"), "Edit"], edit, "primary");
  const recipeLink = linkButton("compute", "Recipe", link("files", `${path}.fn`));
  /** Set if the file shows a document: the path at which that is edited. */
  let documentPath: string | undefined;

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
    const element = documentPath === undefined
      ? editor(await readVersion(path, signal) ?? { path }, { onClose: show })
      : await documentEditor(documentPath, signal, show);
    next();
    fill(body, element);
  }

  /** A deleted photo gives way to its neighbour, and any other file to its folder. */
  async function removeFile(): Promise<void> {
    const neighbour = isPhoto ? [...steps.querySelectorAll("a")].at(-1)?.hash : undefined;
    if (!mayLeave() || !await remove([info]) || signal.aborted) return;
    fill(body);
    const { shown } = lastListing;
    lastListing.shown = shown && { ...shown, entries: shown.entries.filter((one) => one.path !== path) };
    replaceView(neighbour ?? link("files", parentOf(path)));
  }

  show();
  onChange(path, signal, async () => isEditing() ? undefined : await show());
  editButton.hidden = !isWritable;
  recipeLink.hidden = true;
  // The preview reports a node that does not answer.
  if (!(mode & 0o222)) find(`${path}.fn`, signal).then((recipe) => recipeLink.hidden = !recipe, () => {});
  if (mayChange) {
    // The search fails for a user who may not read the editable file, who then gets no button.
    editablePathOf(info, signal).then((found) => {
      documentPath = found;
      if (found !== undefined) editButton.hidden = false;
    }, () => {});
  }
  return [
    pathHeading(
      "files",
      path,
      menu(
        signal,
        isWritable && linkButton("time", "History", link("time", path)),
        linkButton("download", "Download", `${fileUrl(path)}?download=true`, name),
        button([icon("links"), "Share"], () => share(path)),
        isWritable && mayChange && button([icon("remove"), "Delete"], removeFile),
      ),
      recipeLink,
      mayChange && mayBeText(path) && editButton,
      isPhoto && photoControls(path, signal),
    ),
    div(isPhoto ? "photo" : "card", div("bar-title row file-bar", facts, steps), body),
  ];
}
