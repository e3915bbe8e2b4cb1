import type { Finding, Remedy } from "../../../faces/client/advice/mod.ts";
import type { LoggedError } from "../../../faces/client/control/mod.ts";
import { counted } from "../../../lib/text/counted.ts";
import type { Health } from "../health.ts";

/** One kind of finding. It is pure, and silent when all is well. */
export interface Check extends Pick<Finding, "rule" | "sources"> {
  readonly name: string;
  find(sources: Sources): Problem[];
}

export interface Sources {
  readonly health: Health;
  /** Oldest first. */
  readonly errors: readonly LoggedError[];
  readonly nowMs: number;
}

export interface Problem extends Pick<Finding, "summary" | "evidence" | "isHarmless" | "explains"> {
  /** The part of the id after the check's name; one line. */
  readonly subject?: string;
  readonly isUrgent?: boolean;
  readonly remedy: Omit<Remedy, "command">;
}

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

export { counted };

/** `40 seconds`, `5 hours`, `12 days` */
export function spanText(ms: number): string {
  const units = [[DAY_MS, "day"], [HOUR_MS, "hour"], [MINUTE_MS, "minute"]] as const;
  const [unitMs, unit] = units.find(([unitMs]) => ms >= 2 * unitMs) ?? [1000, "second"];
  return counted(Math.round(ms / unitMs), unit);
}

export function capitalized(text: string): string {
  return text[0].toUpperCase() + text.slice(1);
}
