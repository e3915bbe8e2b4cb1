/** The actions of a listing, which loads them on first use. */
import { type FileInfo, fileUrl, hasStatus, post, request, write } from "../base/api.ts";
import { h } from "../base/dom.ts";
import { stemOf } from "../base/names.ts";
import { join, link, parentOf } from "../base/paths.ts";
import { plural, visible } from "../base/words.ts";
import { askName, dialog } from "../parts/dialog.ts";
import { reportChange } from "../parts/report_change.ts";
import { chooseFolder } from "./choose_folder.ts";
import { freePath, type Target, targetChooser } from "./clashes.ts";
import { withProgress } from "./progress.ts";
import { deletionText, syncWarning } from "./warnings.ts";
import { undoDeletion } from "./undo_deletion.ts";

export { share } from "./share.ts";

const nameOfAll = (entries: readonly FileInfo[]): string =>
  entries.length === 1 ? visible(entries[0].name) : plural(entries.length, "item");

export function newFolder(folder: string): Promise<boolean> {
  return askName("New folder", "Create", "", async (name) => {
    const path = join(folder, name);
    await post("mkdir", { path });
    reportChange("Created", [path], { isQuiet: true });
  });
}

export function newFile(folder: string): Promise<boolean> {
  return askName("New file", "Create", "", async (name) => {
    const path = join(folder, name);
    await write(path, "");
    location.hash = link("files", path);
    reportChange("Created", [path], { isQuiet: true });
  });
}

/** Returns the new path, unless the user cancels. */
export async function rename(entry: FileInfo): Promise<string | undefined> {
  const { path: from, name, type } = entry;
  const warning = type === "directory" ? await syncWarning([entry], "Renaming") : undefined;
  // Typing replaces the selected stem, and leaves the extension.
  const stem = type === "directory" ? name : stemOf(name.replace(/(?<=.)\.fn$/, ""));
  let to = from;
  async function act(typed: string): Promise<void> {
    to = join(parentOf(from), typed);
    if (to === from) return;
    await post("move", { from, to, overwrite: false, force: warning && true });
    if (!warning) reportChange("Renamed", [to], { isQuiet: true });
  }
  const verb = warning ? "Rename anyway" : "Rename";
  return await askName(`Rename ${visible(name)}`, verb, name, act, warning, stem.length) ? to : undefined;
}

export async function remove(entries: readonly FileInfo[]): Promise<boolean> {
  const hasFolder = entries.some(({ type }) => type === "directory");
  const warning = await syncWarning(entries, "Deleting");
  const inside = !hasFolder ? "" : entries.length === 1 ? " and all in it" : " and all in them";
  const isAgreed = await dialog(
    `Delete ${nameOfAll(entries)}${inside}?`,
    [warning, h("p", {}, deletionText(entries))],
    { Delete() {} },
  );
  return isAgreed && await withProgress({
    undo: await undoDeletion(outermost(entries), nameOfAll(entries)),
    // The user knows that this stops the sync.
    paths: warning ? [] : entries.map(({ path }) => path),
    deletion: hasFolder || entries.length > 1 ? "large" : "small",
    words: { job: "deletion", done: "Deleted", noun: "item" },
    items: outermost(entries),
    cancel: new AbortController(),
    act: ({ path }) =>
      request(`${fileUrl(path)}?recursive=true${warning ? "&force=true" : ""}`, { method: "DELETE" }).then(
        () => "done",
        // A computed file goes with its recipe.
        (thrown) => hasStatus(thrown, 404) ? "uncounted" : Promise.reject(thrown),
      ),
  });
}

export async function transfer(
  verb: "move" | "copy",
  folder: string,
  entries: readonly FileInfo[],
): Promise<boolean> {
  const [title, done] = verb === "move" ? ["Move", "Moved"] : ["Copy", "Copied"];
  const folders = entries.filter(({ type }) => type === "directory").map(({ path }) => path);
  const to = await chooseFolder(`${title} ${nameOfAll(entries)}`, `${title} here`, folder, folders);
  if (to === undefined) return false;
  const warning = verb === "move" ? await syncWarning(entries, "Moving") : undefined;
  if (warning && !await dialog(`Move ${nameOfAll(entries)}?`, warning, { "Move anyway"() {} })) return false;
  const cancel = new AbortController();
  const chooseTarget = targetChooser(entries.length > 1, cancel);
  const paths = new Set(entries.map(({ path }) => path));
  // The recipe makes its output again in the new place.
  const isOutput = ({ path, mode }: FileInfo) => paths.has(`${path}.fn`) && !(mode & 0o222);
  return await withProgress({
    words: { job: verb, done, noun: "item" },
    items: outermost(entries).filter((entry) => !isOutput(entry)),
    paths: warning ? [] : [to, ...verb === "move" ? paths : []],
    cancel,
    async act(entry) {
      const { path, name } = entry;
      const wanted = join(to, name);
      const target: Target | false | undefined = wanted !== path
        ? await chooseTarget(wanted, entry)
        : verb === "copy" && { path: await freePath(path, entry.type === "directory") };
      if (!target) return "skipped";
      // A move leaves its source too: both paths may show one file, as in a folder that is both served and synced.
      if (target.isIdentical) return "identical";
      await post(verb, { from: path, to: target.path, overwrite: "old" in target, force: warning && true });
      return "done";
    },
  });
}

export async function downloadZip(folder: string, entries: readonly FileInfo[]): Promise<void> {
  const names = entries.map(({ name }) => name);
  const { url } = await post<{ url: string }>("zip", { path: folder, names });
  h("a", { href: url, download: "" }).click();
}

/** A search lists a folder beside the files in it. */
function outermost(entries: readonly FileInfo[]): FileInfo[] {
  const paths = new Set(entries.map(({ path }) => path));
  const isInside = (path: string): boolean =>
    path !== "/" && (paths.has(parentOf(path)) || isInside(parentOf(path)));
  return entries.filter(({ path }) => !isInside(path));
}
