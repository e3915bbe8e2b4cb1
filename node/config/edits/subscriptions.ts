import { EditedList } from "./list.ts";
import { without } from "./mounts.ts";

/** The text of a `lux9.yaml` without the subscription to a shared volume; undefined if it declares none. */
export function unsubscribedIn(text: string, volume: string): string | undefined {
  return without(text, "subscriptions", volume);
}

/** The text with other settings for a subscription; undefined if it declares none. False is the default, and is left out. */
export function subscriptionSetIn(
  text: string,
  volume: string,
  settings: Readonly<Record<string, string | boolean>>,
): string | undefined {
  const subscriptions = new EditedList(text, "subscriptions");
  const [entry] = subscriptions.where("volume", volume);
  for (const [key, value] of Object.entries(settings)) {
    if (value === false) entry?.delete(key);
    else entry?.set(key, value);
  }
  return entry && subscriptions.text();
}

/** The text without the share of a volume; undefined if it declares none. */
export function unsharedIn(text: string, volume: string): string | undefined {
  return without(text, "shares", volume);
}
