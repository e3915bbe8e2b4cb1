import { find, hasStatus, write } from "../base/api.ts";
import { join, link, nameOf, parentOf } from "../base/paths.ts";
import { visible } from "../base/words.ts";
import { chooseFolder } from "../folder/choose_folder.ts";
import { askName } from "../parts/dialog.ts";
import { reportChange } from "../parts/report_change.ts";
import type { EditorFrame } from "./editor_frame.ts";

/** Lets the user choose a folder near the file `path`, which may be gone. Undefined if they cancel. */
export async function folderNear(path: string): Promise<string | undefined> {
  let start = parentOf(path);
  while ((await find(start))?.type !== "directory" && start !== "/") start = parentOf(start);
  return await chooseFolder(`Save ${visible(nameOf(path))} as a new file`, "Save here", start, []);
}

/** Asks for a name, saves the editor's text as a new file in that folder, and opens that file. */
export async function saveAs(
  frame: EditorFrame,
  suggested: string,
  encode = (text: string): string => text,
): Promise<void> {
  await askName("Save as", "Save", nameOf(suggested), async (name) => {
    const path = join(parentOf(suggested), name);
    const { text } = frame;
    await write(path, encode(text)).catch((thrown) => {
      throw hasStatus(thrown, 412)
        ? new Error(`${visible(name)} already exists: choose another name`)
        : thrown;
    });
    frame.saved = text;
    location.hash = link("files", path);
    await reportChange(`Saved as ${visible(name)}`, [path]);
  });
}
