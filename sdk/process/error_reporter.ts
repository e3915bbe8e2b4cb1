import type { Report } from "../control/mod.ts";
import { withoutMiddle } from "../../lib/text/without_middle.ts";

const TEXT_CHARACTERS_MAX = 1000;
const INTERVAL_MS = 100;

/** The context's `setTrouble` or `setNotice`. It reports a change at once, and of those that follow quickly only the last. */
export function errorReporter(
  send: (report: Report) => void,
  kind: "trouble" | "notice" = "trouble",
): (error: string | undefined) => void {
  let wanted: string | undefined;
  let sent: string | undefined;
  let isPausing = false;
  function report(): void {
    isPausing = wanted !== sent;
    if (!isPausing) return;
    send({ kind, text: sent = wanted });
    setTimeout(report, INTERVAL_MS);
  }
  return (error) => {
    wanted = error ? withoutMiddle(`${error}`, TEXT_CHARACTERS_MAX) : undefined;
    if (!isPausing) report();
  };
}
