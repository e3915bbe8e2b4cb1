import { EditedList } from "../../node/config/mod.ts";

/** The text of a `lux9.yaml` in which exactly these globs name the local folders of a volume. */
export function localIn(text: string, volume: string, folders: readonly string[]): string {
  const local = new EditedList(text, "local");
  const entries = local.where("volume", volume);
  const kept = folders.length > 0 ? entries.shift() : undefined;
  local.remove(entries);
  if (kept) kept.set("folders", local.node(folders));
  else if (folders.length > 0) local.add({ volume, folders });
  return local.text();
}
