import { type FileInfo, find } from "../base/api.ts";
import { h } from "../base/dom.ts";
import { nameOf, numbered } from "../base/paths.ts";
import { visible } from "../base/words.ts";
import { dialog } from "../parts/dialog.ts";

/** Where a file is to go, and the file that it replaces there. */
export interface Target {
  readonly path: string;
  readonly old?: FileInfo;
}

type Choice = "replace" | "both" | "skip";

/**
 * For one upload, move or copy: a function that asks what to do where a path is taken, and remembers an answer for all.
 * It returns undefined for an entry to skip. Cancel aborts `cancel`.
 */
export function targetChooser(
  isMany: boolean,
  cancel: AbortController,
): (path: string, isFolder?: boolean) => Promise<Target | undefined> {
  let forAll: Choice | undefined;

  async function ask(name: string, mayReplace: boolean, isLink: boolean): Promise<Choice> {
    const text = isLink
      ? "A symbolic link of this name is already there. Replacing it leaves its target unchanged."
      : "A file of this name is already there.";
    let choice: Choice | undefined;
    await dialog(
      mayReplace ? `Replace ${name}?` : `${name} is already there`,
      h("p", {}, mayReplace ? text : "Folders are never replaced."),
      {
        ...mayReplace && { Replace: () => choice = "replace" },
        "Keep both": () => choice = "both",
        Skip: () => choice = "skip",
        ...isMany && mayReplace && { "Replace all": () => choice = forAll = "replace" },
        ...isMany && { "Skip all": () => choice = forAll = "skip" },
      },
    );
    if (!choice) cancel.abort();
    cancel.signal.throwIfAborted();
    return choice!;
  }

  return async (path, isFolder = false) => {
    const old = await find(path, cancel.signal, { follow: false });
    if (!old) return { path };
    const mayReplace = !isFolder && old.type !== "directory";
    const choice = forAll === "skip" || forAll && mayReplace
      ? forAll
      : await ask(visible(nameOf(path)), mayReplace, old.type === "symlink");
    if (choice === "skip") return undefined;
    return choice === "replace" ? { path, old } : { path: await freePath(path) };
  };
}

/** The first of `name (2).txt`, `name (3).txt`, … that is not taken. */
export async function freePath(path: string): Promise<string> {
  for (let count = 2;; count++) {
    if (!await find(numbered(path, count), undefined, { follow: false })) return numbered(path, count);
  }
}
