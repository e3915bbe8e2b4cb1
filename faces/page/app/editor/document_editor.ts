/**
 * Edits a document of the server `documents`. Its file has no ETag. The version that was read travels in the text as `$base`, and
 * the server merges each save. These requests bypass the copies that the page keeps for offline use: a text that was read earlier
 * has a `$base` that may have been saved with, and a second save with it would undo the first.
 */
import { type FileInfo, fileUrl, find, hasStatus, requestNode } from "../base/api.ts";
import { div, fill, h } from "../base/dom.ts";
import { join, link, nameOf, parentOf } from "../base/paths.ts";
import { plural, visible } from "../base/words.ts";
import { failure, note, toast } from "../parts/controls.ts";
import { choose } from "../parts/dialog.ts";
import { readFolder } from "../folder/entries.ts";
import { EditorFrame } from "./editor_frame.ts";
import { cursorInJson } from "./json_cursor.ts";
import { saveAs } from "./save_as.ts";

const DOCUMENT_NAME = /\.json(\.conflict-[^/]*)?$/;
/** An empty file becomes a document at its first save. */
const DOCUMENT_START = /^$|^\{\s*"\$base":\s*"automerge:/;
/** The document's URL, which a rename keeps. */
const DOCUMENT_URL = /"\$base":\s*"(automerge:\w+)/;
/** Of the documents that are read in search of a renamed one. */
const SEARCHED_MAX = 1000;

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
  const frame: EditorFrame = new EditorFrame(await readText(path, signal), {
    save: () => save(path, { "If-Match": "*" }),
    saveAs: () => saveAs(frame, path),
    onClose,
    moveCursor: cursorInJson,
    notes: [hint, refusal],
  });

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

  async function save(target: string, headers: Record<string, string>): Promise<void> {
    fill(refusal);
    try {
      await store(target, headers);
    } catch (thrown) {
      if (!hasStatus(thrown, 412)) return fill(refusal, failure(thrown));
      await settle(await renamedPath(path, frame.saved, signal));
    }
  }

  function settle(renamed: string | undefined): Promise<void> {
    const text = renamed
      ? `Saving it merges your changes into ${visible(nameOf(renamed))}.`
      : "Saving it brings the document back.";
    return choose(
      `Somebody ${renamed ? "renamed" : "removed"} this document`,
      h("p", {}, `Your text is not saved yet. ${text}`),
      {
        "Save mine anyway": () => save(renamed ?? path, renamed ? { "If-Match": "*" } : {}),
        "Save as…": () => saveAs(frame, path),
      },
    );
  }

  async function store(target: string, headers: Record<string, string>): Promise<void> {
    const { text } = frame;
    await (await requestNode(fileUrl(target), { method: "PUT", headers, body: text })).body?.cancel();
    frame.saved = text;
    if (target !== path) {
      location.hash = link("files", target);
      return toast(`Saved as ${visible(nameOf(target))}`);
    }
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

/** The present path of the document that had `path` and this text. Undefined if it was removed. */
async function renamedPath(path: string, text: string, signal: AbortSignal): Promise<string | undefined> {
  const url = DOCUMENT_URL.exec(text)?.[1];
  if (url === undefined) return undefined;
  const { entries } = await readFolder(parentOf(path), signal, { entriesMax: SEARCHED_MAX });
  for (const entry of entries.filter(({ name }) => DOCUMENT_NAME.test(name))) {
    // The renamed document is not one that cannot be read.
    const other = await readText(entry.path, signal).catch(() => "");
    if (DOCUMENT_URL.exec(other)?.[1] === url) return entry.path;
  }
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
