/** The status files and the log, as text and as JSON. */
import { quoteWord } from "lux9";
import type { LogEntry } from "./history.ts";
import { PRESENT, type Store } from "./store.ts";

export function statusText(store: Store, view: number, user: string, isJson: boolean): string {
  const status = view === PRESENT ? storeStatus(store) : transactionStatus(store, view, user);
  if (isJson) return `${JSON.stringify(status)}\n`;
  return Object.entries(status).map(([name, value]) => `${name} ${value}\n`).join("");
}

export function logText({ history }: Store, isJson: boolean): string {
  return isJson ? `${JSON.stringify(history.log())}\n` : history.log().map(logLine).join("");
}

function storeStatus(store: Store): object {
  const { id, keys, bytes } = store.history.head();
  return {
    commit: id,
    oldest: store.history.oldest(),
    keys,
    bytes,
    transactions: store.transactions().length,
  };
}

function transactionStatus(store: Store, id: number, user: string): object {
  const transaction = store.transaction(id, user);
  const { base, usedMs } = transaction.row;
  return {
    base,
    ...transaction.counts(),
    expires: new Date(usedMs + store.limits.idleSec * 1000).toISOString(),
  };
}

function logLine(entry: LogEntry): string {
  const { commit, time, user, action, set, removed, more } = entry;
  const detail = action === "commit"
    ? [word(entry.transaction)]
    : action === "rollback"
    ? [entry.target]
    : [];
  const keys = [...removed.map((name) => `-${word(name)}`), ...set.map((name) => `+${word(name)}`)];
  return `${
    [commit, time, word(user), action, ...detail, ...keys, ...more ? [`and ${more} more`] : []].join(" ")
  }\n`;
}

/** A name must not forge a line of the log, or steer a terminal. */
function word(name: string): string {
  return quoteWord(name.replace(/\p{C}/gu, (char) => `\\u{${char.codePointAt(0)!.toString(16)}}`));
}
