import { EditedList } from "./edit_list.ts";
import { without } from "./edit_mounts.ts";

/** The text of a `lux9.yaml` without the subscription to a shared volume; undefined if it declares none. */
export function unsubscribedIn(text: string, volume: string): string | undefined {
  return without(text, "subscriptions", volume);
}

/** The text with another `contents` for a subscription; undefined if it declares none. */
export function contentsIn(text: string, volume: string, contents: string): string | undefined {
  const subscriptions = new EditedList(text, "subscriptions");
  const [entry] = subscriptions.where("volume", volume);
  entry?.set("contents", contents);
  return entry && subscriptions.text();
}
