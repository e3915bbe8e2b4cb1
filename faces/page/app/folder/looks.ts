import { BASE } from "../base/paths.ts";
import type { Order } from "./order.ts";

/** How the person chose to see a folder. */
export interface Look {
  readonly order: Order;
  /** Without a choice, a folder of pictures has tiles. */
  readonly hasTiles?: boolean;
}

const LOOKS = `lux9-looks${BASE}`;
const FOLDERS_MAX = 200;

const looks = (): Record<string, Look> => JSON.parse(localStorage.getItem(LOOKS) ?? "{}");

export function lookOf(folder: string): Look {
  return looks()[folder] ?? { order: "Name" };
}

export function changeLook(folder: string, change: Partial<Look>): void {
  const others = Object.entries(looks()).filter(([path]) => path !== folder).slice(1 - FOLDERS_MAX);
  localStorage.setItem(
    LOOKS,
    JSON.stringify({ ...Object.fromEntries(others), [folder]: { ...lookOf(folder), ...change } }),
  );
}

/** They name the user's folders, so they go at sign-out. */
export function forgetLooks(): void {
  localStorage.removeItem(LOOKS);
}
