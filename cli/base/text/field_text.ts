import { timeText } from "./file_text.ts";
import { escapeJson } from "../../../lib/text/escape.ts";
import { visible } from "../output.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";

const ISO_TIME = /^\d{4,}-\d\d-\d\dT[\d:.]+Z$/;

/**
 * A status field as text. A terminal gets sizes and times for people, as `156.6 MB` and local time. A pipe gets the exact
 * values.
 */
export function fieldText(key: string, value: unknown, isForPeople = Deno.stdout.isTerminal()): string {
  if (Array.isArray(value)) return value.map((one) => fieldText(key, one, isForPeople)).join(", ");
  if (typeof value === "string") return visible(momentText(value, isForPeople));
  if (isForPeople && typeof value === "number" && /[a-z]Bytes$/.test(key)) return bytesText(value);
  return visible(escapeJson(value));
}

/** `2026-12-18T18:29:37.000Z` as `2026-12-18 19:29:37` where people read it; any other text as it is. */
export function momentText(time: string, isForPeople = Deno.stdout.isTerminal()): string {
  return isForPeople && ISO_TIME.test(time) ? timeText(Math.floor(Date.parse(time) / 1000)) : time;
}
