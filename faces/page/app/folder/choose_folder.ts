import { post } from "../base/api.ts";
import { div, fill, h, span } from "../base/dom.ts";
import { isWithin, join, parentOf } from "../base/paths.ts";
import { latest } from "../base/view.ts";
import { visible } from "../base/words.ts";
import { button, failure, iconButton, note } from "../parts/controls.ts";
import { askName, dialog } from "../parts/dialog.ts";
import { icon } from "../parts/icon.ts";
import { readFolder } from "./entries.ts";

/** Folders come first in a listing, so this many entries have as many of them as a dialog can show. */
const ENTRIES_MAX = 1000;

/** Lets the person walk to a folder outside of `excluded`. Undefined if they cancel. */
export async function chooseFolder(
  title: string,
  verb: string,
  start: string,
  excluded: readonly string[],
): Promise<string | undefined> {
  const next = latest();
  const here = h("strong", { class: "grow", role: "status" });
  const body = div("folders card");
  let folder = start;

  async function open(path: string): Promise<void> {
    const signal = next();
    here.textContent = visible(folder = path);
    fill(body, note("Reading…"));
    try {
      const { entries } = await readFolder(path, signal, { entriesMax: ENTRIES_MAX });
      const buttons = entries.filter((entry) =>
        entry.type === "directory" && !excluded.some((one) => isWithin(entry.path, one))
      ).map(({ name, path }) => button([icon("files"), span("", visible(name))], () => open(path), "quiet"));
      fill(body, buttons.length > 0 ? buttons : note("There are no folders in here."));
    } catch (thrown) {
      if (!signal.aborted) fill(body, failure(thrown));
    }
  }

  const newFolder = () =>
    askName("New folder", "Create", "", async (name) => {
      await post("mkdir", { path: join(folder, name) });
      await open(join(folder, name));
    });
  open(start);
  const top = div(
    "row",
    iconButton("up", "Go up", () => open(parentOf(folder))),
    here,
    iconButton("add", "Add a folder", newFolder),
  );
  return await dialog(title, [top, body], { [verb]() {} }) ? folder : undefined;
}
