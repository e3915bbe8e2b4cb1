/** Which users have pinned folders in this browser. A page without any loads no other file of this folder. */
import { BASE } from "../base/paths.ts";

const USERS = `lux9-pinning${BASE}`;

/** Browsers give these only to HTTPS and localhost. */
export const canPin = "serviceWorker" in navigator && "locks" in navigator;

export function pinningUsers(): string[] {
  return JSON.parse(localStorage.getItem(USERS) ?? "[]");
}

export function setPinning(user: string, isPinning: boolean): void {
  const users = pinningUsers().filter((one) => one !== user).concat(isPinning ? [user] : []);
  if (users.length > 0) localStorage.setItem(USERS, JSON.stringify(users));
  else localStorage.removeItem(USERS);
}

/** Deletes the copies of pinned files, except `user`'s. Edits that wait stay, for their user's next session. */
export async function forgetCopies(user?: string): Promise<void> {
  for (const other of pinningUsers().filter((one) => one !== user)) {
    const { resultOf, Store } = await import("./store.ts");
    await new Store(other).change(async ({ copies, pins }) => {
      copies.clear();
      for (const path of await resultOf(pins.getAllKeys())) pins.put({ path });
    });
  }
}

/** Deletes the user's pins, copies and edits. False if edits wait and the person wants to keep them. */
export async function forgetPinned(user: string): Promise<boolean> {
  if (!pinningUsers().includes(user)) return true;
  const store = new (await import("./store.ts")).Store(user);
  const count = (await store.edits()).length;
  const question =
    `Signing out discards the offline edits that the node does not have yet (${count}). Sign out?`;
  if (count > 0 && !confirm(question)) return false;
  await store.change((tables) => Object.values(tables).forEach((table) => table.clear()));
  setPinning(user, false);
  return true;
}
