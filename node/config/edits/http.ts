import { EditedList } from "./list.ts";

/** The text of a `lux9.yaml` with one more HTTP listener. */
export function httpAddedIn(text: string, listener: string): string {
  const listeners = new EditedList(text, "http");
  listeners.add(listener);
  return listeners.text();
}
