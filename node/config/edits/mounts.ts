import { EditedList } from "./list.ts";

/** The text of a `lux9.yaml` that mounts a volume at a path; undefined if it mounts anything there already. */
export function mountedIn(text: string, volume: string, at: string): string | undefined {
  return withMount(text, { at, volume });
}

/** The text with one more mount; undefined if it mounts anything at that path already. */
export function withMount(
  text: string,
  mount: { at: string; volume?: string; host?: string },
): string | undefined {
  const mounts = new EditedList(text, "mounts");
  if (mounts.where("at", mount.at).length > 0) return undefined;
  mounts.add(mount);
  return mounts.text();
}

/** The text without the mounts of a volume; undefined if it has none. */
export function unmountedIn(text: string, volume: string): string | undefined {
  return without(text, "mounts", volume);
}

/** The text without the entries of a list that name a volume; undefined if it has none. */
export function without(text: string, key: string, volume: string): string | undefined {
  const list = new EditedList(text, key);
  const entries = list.where("volume", volume);
  list.remove(entries);
  return entries.length > 0 ? list.text() : undefined;
}
