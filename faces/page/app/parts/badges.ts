import { adviceRead, readAdvice } from "../base/advice.ts";
import { get } from "../base/api.ts";
import { onChange, poll } from "../base/changes.ts";
import { setCount } from "./navigation.ts";

const ADVICE_MS = 60_000;
/** Listing conflicts reads every name. Events report new ones sooner. */
const CONFLICTS_MS = 600_000;

/** Keeps the numbers in the navigation current. After a failure, a number stays as it is until the next try. */
export function followBadges(isOwner: boolean): void {
  const { signal } = new AbortController();
  onChange(/\.conflict-/, signal, countConflicts, countConflicts());
  poll(signal, countConflicts, CONFLICTS_MS);
  if (!isOwner) return;
  adviceRead.addEventListener("count", (event) => setCount("advice", (event as CustomEvent).detail));
  readAdvice().catch(() => {});
  poll(signal, readAdvice, ADVICE_MS);
}

async function countConflicts(): Promise<void> {
  setCount("conflicts", (await get<{ conflicts: unknown[] }>("conflicts")).conflicts.length);
}
