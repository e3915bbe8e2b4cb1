import { escapeJson, escapeText } from "../../lib/text/escape.ts";
import { quoteWord } from "../../servers/ctl/mod.ts";

/** One line for each value, `KEY VALUE`. */
export function statusText(status: Record<string, unknown>): string {
  return Object.entries(status).map(([key, value]) =>
    `${key} ${typeof value === "string" ? escapeText(quoteWord(value)) : escapeJson(value)}\n`
  ).join("");
}

export function jsonText(value: unknown): string {
  return `${escapeJson(value, 2)}\n`;
}
