import { BASE } from "../base/paths.ts";
import type { Order } from "./order.ts";

/** How the person chose to see a folder. */
export interface FolderDisplay {
  readonly order: Order;
  /** Without a choice, a folder of pictures has tiles. */
  readonly hasTiles?: boolean;
}

const LOOKS = `lux9-looks${BASE}`;
const FOLDERS_MAX = 200;

const looks = (): Record<string, FolderDisplay> => JSON.parse(localStorage.getItem(LOOKS) ?? "{}");

export function displayOf(folder: string): FolderDisplay {
  return looks()[folder] ?? { order: "Name" };
}

export function changeDisplay(folder: string, change: Partial<FolderDisplay>): void {
  const others = Object.entries(looks()).filter(([path]) => path !== folder).slice(1 - FOLDERS_MAX);
  localStorage.setItem(
    LOOKS,
    JSON.stringify({ ...Object.fromEntries(others), [folder]: { ...displayOf(folder), ...change } }),
  );
}

/** They name the user's folders, so they go at sign-out. */
export function forgetDisplays(): void {
  localStorage.removeItem(LOOKS);
}
