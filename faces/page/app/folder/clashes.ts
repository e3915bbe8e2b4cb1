import { type FileInfo, find } from "../base/api.ts";
import { div, h, span } from "../base/dom.ts";
import { labelled } from "../base/names.ts";
import { parentOf } from "../base/paths.ts";
import { plural, sizeText, timeText, visible } from "../base/words.ts";
import { lastModifiedMs } from "../base/last_modified.ts";
import { dialog } from "../parts/dialog.ts";
import { hasSameContents } from "./same_contents.ts";

/** Where a file is to go, and the file that it replaces there. */
export interface Target {
  readonly path: string;
  readonly old?: FileInfo;
  /** `old` has the same contents, so the user was not asked. */
  readonly isIdentical?: boolean;
}

/** An entry to move or copy, or a file to upload. */
type Source = FileInfo | File;
type Choice = "replace" | "both" | "skip";

/**
 * For one upload, move or copy: a function that asks what to do where a path is taken, and remembers an answer for all.
 * It returns undefined for an entry to skip. Cancel aborts `cancel`.
 */
export function targetChooser(
  isMany: boolean,
  cancel: AbortController,
): (path: string, source: Source) => Promise<Target | undefined> {
  let forAll: Choice | undefined;

  async function ask(old: FileInfo, source: Source, mayReplace: boolean): Promise<Choice> {
    const name = visible(old.name);
    const isForAll = h("input", { type: "checkbox" });
    let choice: Choice | undefined;
    const answered = dialog(
      mayReplace ? `Replace ${name}?` : `${name} is already there`,
      [
        h("p", {}, clashText(old, mayReplace)),
        div("card halves clash", facts("Already there", old, source), facts("Incoming", source, old)),
        isMany && h("label", { class: "row" }, isForAll, "Do the same for the others"),
      ],
      {
        ...mayReplace && { Replace: () => choice = "replace" },
        "Keep both": () => choice = "both",
        Skip: () => choice = "skip",
      },
    );
    // The focus goes to Cancel, since Enter in the checkbox would replace the file.
    isForAll.closest("dialog")?.querySelector("button")?.focus();
    await answered;
    if (!choice) cancel.abort();
    cancel.signal.throwIfAborted();
    if (isForAll.checked) forAll = choice;
    return choice!;
  }

  return async (path, source) => {
    const old = await find(path, cancel.signal, { follow: false });
    if (!old) return { path };
    const mayReplace = !isFolder(source) && !isFolder(old);
    let choice = forAll === "replace" && !mayReplace ? undefined : forAll;
    if ((choice ?? "both") === "both" && await hasSameContents(old, source, cancel.signal)) {
      return { path, old, isIdentical: true };
    }
    choice ??= await ask(old, source, mayReplace);
    if (choice === "skip") return undefined;
    return choice === "replace" ? { path, old } : { path: await freePath(path, isFolder(source)) };
  };
}

/** The end of a summary such as "Uploaded 3 files". */
export function identicalText(count: number): string {
  return count > 0
    ? `. ${plural(count, "identical file")} ${count === 1 ? "was" : "were"} already there`
    : "";
}

function clashText({ path, type }: FileInfo, mayReplace: boolean): string {
  const where = `of this name is already in ${visible(parentOf(path))}.`;
  if (!mayReplace) {
    return `A ${type === "directory" ? "folder" : "file"} ${where} Folders are never replaced or merged.`;
  }
  return type === "symlink"
    ? `A symbolic link ${where} Replacing it leaves its target unchanged.`
    : `A file ${where}`;
}

function facts(title: string, own: Source, other: Source): HTMLElement {
  const isNewer = Math.floor(modifiedMs(own) / 1000) > Math.floor(modifiedMs(other) / 1000);
  // Rounded sizes must not make different files look equal.
  const needsBytes = own.size !== other.size && sizeText(own.size) === sizeText(other.size);
  return div(
    "",
    div("", h("strong", {}, title), isNewer && [" ", span("tag", "newer")]),
    div("muted", isFolder(own) ? "A folder" : needsBytes ? plural(own.size, "byte") : sizeText(own.size)),
    div("muted", timeText(new Date(modifiedMs(own)).toISOString(), { withSeconds: true })),
  );
}

function modifiedMs(source: Source): number {
  return source instanceof File ? lastModifiedMs(source) : Date.parse(source.modified);
}

function isFolder(source: Source): boolean {
  return !(source instanceof File) && source.type === "directory";
}

/** The first of `name (2).txt`, `name (3).txt`, … that is not taken. */
export async function freePath(path: string, isFolder: boolean): Promise<string> {
  for (let count = 2;; count++) {
    const free = labelled(path, count, isFolder);
    if (!await find(free, undefined, { follow: false })) return free;
  }
}
