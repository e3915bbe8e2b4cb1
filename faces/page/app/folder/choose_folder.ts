import { post } from "../base/api.ts";
import { div, fill, h, span } from "../base/dom.ts";
import { isWithin, join, nameOf, parentOf } from "../base/paths.ts";
import { latest } from "../base/view.ts";
import { visible } from "../base/words.ts";
import { button, failure, iconButton, note } from "../parts/controls.ts";
import { askName, dialog } from "../parts/dialog.ts";
import { icon } from "../parts/icon.ts";
import { readFolder } from "./entries.ts";
import { listedPlaces, onlyFolder, placeOf, readPlaces } from "../base/places.ts";

/** Folders come first in a listing, so this many entries have as many of them as a dialog can show. */
const ENTRIES_MAX = 1000;

/** Files that are put into a shared folder go to other nodes. */
const sharedTag = (path: string) => placeOf(path)?.isShared && span("tag", "Shared");

/** Lets the person walk to a folder outside of `excluded`. Undefined if they cancel. */
export async function chooseFolder(
  title: string,
  verb: string,
  start: string,
  excluded: readonly string[],
): Promise<string | undefined> {
  // A folder may have been shared since the page loaded. Offline, the last list has to do.
  await readPlaces().catch(() => {});
  const next = latest();
  const here = h("strong", { class: "grow", role: "status" });
  const hereTag = span("");
  const body = div("folders card");
  let folder = start;
  const isAllowed = ({ path }: { path: string }) => !excluded.some((one) => isWithin(path, one));
  const folderButton = ({ path }: { path: string }) =>
    button(
      [icon("files"), span("", visible(nameOf(path) || "/")), sharedTag(path)],
      () => open(path),
      "quiet",
    );

  async function open(path: string): Promise<void> {
    const signal = next();
    here.textContent = visible(folder = path);
    fill(hereTag, sharedTag(path));
    fill(body, note("Reading…"));
    try {
      const { entries } = await readFolder(path, signal, { entriesMax: ENTRIES_MAX });
      const buttons = entries.filter((entry) => entry.type === "directory" && isAllowed(entry)).map(
        folderButton,
      );
      fill(body, buttons.length > 0 ? buttons : note("There are no folders in here."));
    } catch (thrown) {
      if (!signal.aborted) fill(body, failure(thrown));
    }
  }

  /** Above the user's folders comes their list, and only above that the whole tree. */
  function goUp(): Promise<void> | void {
    const above = parentOf(folder);
    if (folder === "/" || onlyFolder() !== undefined || placeOf(above, listedPlaces())) return open(above);
    next();
    folder = "/";
    here.textContent = "Your folders";
    fill(hereTag);
    fill(body, listedPlaces().filter(isAllowed).map(folderButton));
  }

  const newFolder = () =>
    askName("New folder", "Create", "", async (name) => {
      await post("mkdir", { path: join(folder, name) });
      await open(join(folder, name));
    });
  open(start);
  const top = div(
    "row",
    iconButton("up", "Go up", goUp),
    here,
    hereTag,
    iconButton("add", "Add a folder", newFolder),
  );
  return await dialog(title, [top, body], {
      [verb]() {
        if (here.textContent === "Your folders") throw new Error("Choose a folder first");
      },
    })
    ? folder
    : undefined;
}
