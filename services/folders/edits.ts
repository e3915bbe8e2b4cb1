import { EditedList } from "../../node/config/mod.ts";
import { expandedFolder } from "./settings.ts";

/** The text of a `lux9.yaml` with these settings for a plain folder, or without the folder. An undefined setting is removed. */
export function folderIn(text: string, folder: string, settings: object | undefined): string {
  const folders = new EditedList(text, "folders");
  const found = folders.where("folder", folder, expandedFolder);
  if (settings === undefined) folders.remove(found);
  else if (found.length === 0) folders.add(settings);
  else {
    for (const [key, value] of Object.entries(settings)) {
      // The entry keeps its spelling with ~.
      if (key === "folder") continue;
      if (value === undefined) found[0].delete(key);
      else if (found[0].get(key) !== value) found[0].set(key, value);
    }
  }
  return folders.text();
}
