/**
 * Edits a document of the server `documents`. Its file has no ETag. The version that was read travels in the text as `$base`, and
 * the server merges each save. These requests bypass the copies that the page keeps for offline use: a text that was read earlier
 * has a `$base` that may have been saved with, and a second save with it would undo the first.
 */
import { type FileInfo, fileUrl, find, hasStatus, requestNode } from "../base/api.ts";
import { div, fill, h } from "../base/dom.ts";
import { join, nameOf, parentOf } from "../base/paths.ts";
import { plural } from "../base/words.ts";
import { failure, note, toast } from "./controls.ts";
import { dialog } from "./dialog.ts";
import { EditorFrame } from "./editor_frame.ts";

const DOCUMENT_NAME = /\.json(\.conflict-[^/]*)?$/;
/** An empty file becomes a document at its first save. */
const DOCUMENT_START = /^$|^\{\s*"\$base":\s*"automerge:/;

/** For either file of a document, the path of the one in the folder `edit`. Undefined for any other file. */
export async function editablePathOf(
  { path, name, etag }: FileInfo,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (etag !== undefined || !DOCUMENT_NAME.test(name)) return undefined;
  const folder = parentOf(path);
  for (const one of [join(folder, `edit/${name}`), ...nameOf(folder) === "edit" ? [path] : []]) {
    const info = await find(one, signal);
    if (info?.type !== "file" || info.etag !== undefined || !(info.mode & 0o222)) continue;
    if (DOCUMENT_START.test(await readText(one, signal))) return one;
  }
}

export async function documentEditor(
  path: string,
  signal: AbortSignal,
  onClose: () => unknown,
): Promise<HTMLElement> {
  const hint = div("");
  const refusal = div("");
  const frame = new EditorFrame(await readText(path, signal), { save, onClose, notes: [hint, refusal] });

  function showHint(): void {
    const conflicts = countConflicts(frame.saved);
    let text = 'Leave "$base" as it is. Your changes are merged with those of others.';
    if (frame.saved === "") text = 'Write a JSON object, such as {"items": []}.';
    if (conflicts > 0) {
      text =
        `This document has ${plural(conflicts, "conflict")}. To resolve one, copy what you need from its ` +
        'entry in "$conflicts", and delete that entry. Leave "$base" as it is.';
    }
    fill(hint, note(text));
  }

  async function save(): Promise<void> {
    fill(refusal);
    try {
      await store({ "If-Match": "*" });
    } catch (thrown) {
      if (!hasStatus(thrown, 412)) return fill(refusal, failure(thrown));
      await dialog(
        "Somebody removed or renamed this document",
        h(
          "p",
          {},
          "Your text is not saved yet. Saving it brings a removed document back, or copies a renamed one.",
        ),
        { "Save mine anyway": () => store({}) },
      );
    }
  }

  async function store(headers: Record<string, string>): Promise<void> {
    const { text } = frame;
    await (await requestNode(fileUrl(path), { method: "PUT", headers, body: text })).body?.cancel();
    frame.saved = text;
    // If this read fails, or the user has typed on, the old `$base` stays, and the next save continues this one.
    const merged = await readText(path, signal).catch(() => undefined);
    if (merged !== undefined && frame.text === text) frame.saved = frame.text = merged;
    showHint();
    const conflicts = countConflicts(merged ?? "");
    toast(conflicts > 0 ? `Saved. The document has ${plural(conflicts, "conflict")}` : "Saved");
  }

  showHint();
  return frame.element;
}

async function readText(path: string, signal: AbortSignal): Promise<string> {
  return await (await requestNode(fileUrl(path), { signal })).text();
}

function countConflicts(text: string): number {
  try {
    // A last entry without an id only says that there are more.
    return JSON.parse(text).$conflicts.filter(({ id }: { id?: string }) => id).length;
  } catch {
    return 0;
  }
}
