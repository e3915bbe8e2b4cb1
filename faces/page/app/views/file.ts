import { type FileInfo, fileUrl, get } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, fill, span } from "../base/dom.ts";
import { link } from "../base/paths.ts";
import { latest, type Place } from "../base/view.ts";
import { sizeText, timeText } from "../base/words.ts";
import { neighbours } from "../folder/neighbours.ts";
import { share } from "../folder/share.ts";
import { readVersion } from "../parts/comparison.ts";
import { button, failure, linkButton, note, pathHeading } from "../parts/controls.ts";
import { editor } from "../parts/editor.ts";
import { icon } from "../parts/icon.ts";
import { mayBeText, preview } from "../parts/preview.ts";

export function file({ name, mode, etag }: FileInfo, { path, mayChange, signal }: Place): Child {
  const next = latest(signal);
  const facts = span("grow");
  const body = div("", note("Reading…"));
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
      button([icon("links"), "Share"], () => share(path)),
      isWritable && mayChange && mayBeText(path) && button([icon("edit"), "Edit"], edit, "primary"),
    ),
    div("card", div("bar-title row file-bar", facts, neighbours(path, signal)), body),
  ];
}
