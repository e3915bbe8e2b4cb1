/** Decides when a problem is announced, and when its end is. Pure. */
import { z } from "zod";
import { escapeText } from "../../lib/text/escape.ts";
import type { Problem, Problems } from "../overview/mod.ts";

export const ALERT = z.object({
  id: z.string(),
  text: z.string(),
  command: z.string().optional(),
  /** How long the node has watched it last. Time in which the node was stopped or asleep does not count. */
  lastedMs: z.number(),
  /** For an announced one that has ended, how long it has stayed away. */
  goneMs: z.number().optional(),
  isAnnounced: z.boolean(),
});
export type Alert = z.infer<typeof ALERT>;

export const NOTICE = z.object({ event: z.enum(["problem", "resolved", "test"]), text: z.string() });
export type Notice = z.infer<typeof NOTICE>;

/** A problem has ended once it stays away this long. Some are not seen in the first moments after a start. */
const GONE_MS_MAX = 300_000;
const TEXT_LENGTH_MAX = 500;

/**
 * The alerts after one more look, `elapsedMs` after the last one.
 *
 * 1. A problem is announced once, when it has lasted for `afterMs`. A change of its text is no news.
 * 2. While it is neither present nor known to have ended, as during a retry, its time runs on and nothing is said.
 * 3. Only the end of an announced problem is announced.
 */
export function nextAlerts(
  before: readonly Alert[],
  problems: Problems,
  elapsedMs: number,
  afterMs: number,
): { alerts: Alert[]; notices: Notice[] } {
  const alerts: Alert[] = [];
  const notices: Notice[] = [];
  const others = new Map(before.map((alert) => [alert.id, alert]));
  const lastedMsOf = (alert: Alert | undefined) => alert ? Math.min(afterMs, alert.lastedMs + elapsedMs) : 0;
  for (const { id, text, command } of problems.present) {
    const known = others.get(id);
    others.delete(id);
    if (known?.isAnnounced) {
      alerts.push({ ...known, goneMs: undefined });
      continue;
    }
    const lastedMs = lastedMsOf(known);
    const alert = { id, text, command, lastedMs, isAnnounced: lastedMs >= afterMs };
    alerts.push(alert);
    if (alert.isAnnounced) notices.push(problemNotice(alert));
  }
  for (const alert of others.values()) {
    const goneMs = alert.goneMs === undefined ? undefined : alert.goneMs + elapsedMs;
    if (!problems.hasEnded(alert.id)) alerts.push({ ...alert, lastedMs: lastedMsOf(alert) });
    else if (!alert.isAnnounced) continue;
    else if (goneMs === undefined || goneMs < Math.min(afterMs, GONE_MS_MAX)) {
      alerts.push({ ...alert, goneMs: goneMs ?? 0 });
    } else notices.push({ event: "resolved", text: `Resolved: ${oneLine(alert.text)}` });
  }
  return { alerts, notices };
}

export function problemNotice({ text, command = "lux9 status" }: Pick<Problem, "text" | "command">): Notice {
  // A command that is cut short or escaped would be another command.
  const next = oneLine(command) === command ? command : "lux9 status";
  return { event: "problem", text: `Problem: ${oneLine(text)}\nNext step: ${next}` };
}

/** A newline in a file's name must not begin a line: mail(1) obeys lines that begin with a tilde. */
function oneLine(text: string): string {
  const escaped = escapeText(text);
  return escaped.length > TEXT_LENGTH_MAX ? `${escaped.slice(0, TEXT_LENGTH_MAX).toWellFormed()}…` : escaped;
}
