/** The command's side of passing shared files from one holder of a lock to the next. The node does the work. */
import { setTimeout as sleep } from "node:timers/promises";
import { reasonOf } from "../../os/mod.ts";
import { uptimeMs } from "../base/held_command/mod.ts";
import { visible, warn } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";
import { askAnew, isPassing } from "./ask_anew.ts";
import type { HeldLease } from "./held_lease.ts";
import { isFreshSoon, type LockWaiter } from "./lock_waiter.ts";

/** However short `--wait` is, the changes get this long to arrive. */
const WAIT_MS_MIN = 10_000;
/** A script is told only of a longer wait, since cron mails every line. */
const SILENT_MS = 5000;
const RETRY_MS = 250;

/** Waits until the node shows the changes of earlier holders. Returns why the command must not run. */
export async function awaitEarlierChanges(
  held: HeldLease,
  { lock, leftMs, timeoutMs }: LockWaiter,
  { skips }: { readonly skips: boolean },
): Promise<string | undefined> {
  const startMs = uptimeMs();
  const hasDeadline = timeoutMs > 0 && timeoutMs < Infinity;
  const endMs = hasDeadline ? startMs + Math.max(leftMs, WAIT_MS_MIN) : Infinity;
  const lost = () => `The lock ${visible(lock)} was lost before the command started: ${held.trouble}`;
  let hasWarned = false;
  while (held.age < 1) {
    const answer = await askAnew(held.connectOptions, { kind: "begin", ...held.lease, skips }).catch(
      (thrown) => {
        if (!isPassing(thrown)) throw thrown;
        return { state: "unanswered", waitsFor: `the node: ${reasonOf(thrown)}` } as const;
      },
    );
    if (answer.state === "done") {
      for (const warning of answer.warnings) warn(visible(warning));
      return await isFreshSoon(held) ? undefined : lost();
    }
    const waitsFor = visible(answer.waitsFor);
    if (uptimeMs() >= endMs || answer.state === "stalled" && !hasDeadline) {
      return `The command did not run: the lock ${
        visible(lock)
      } still waits for ${waitsFor}. --no-sync runs it regardless`;
    }
    progress.tell(`waiting for ${waitsFor}`);
    if (!hasWarned && uptimeMs() > startMs + SILENT_MS) {
      warn(`The lock ${visible(lock)} waits for ${waitsFor}`);
      hasWarned = true;
    }
    if (answer.state !== "waiting") await sleep(RETRY_MS);
  }
  return lost();
}

/** Waits until the node knows what the command has changed. Never throws: without that, the next holder asks all replicas. */
export async function recordChanges(held: HeldLease, lock: string): Promise<void> {
  let warnMs = uptimeMs() + SILENT_MS;
  try {
    for (;;) {
      const answer = await askAnew(held.connectOptions, { kind: "finish", ...held.lease });
      if (answer.state === "done") return answer.warnings.forEach((warning) => warn(visible(warning)));
      held.waiting.emit();
      if (uptimeMs() < warnMs) continue;
      warn(`The lock ${visible(lock)} waits for ${visible(answer.waitsFor)}`);
      warnMs = Infinity;
    }
  } catch (thrown) {
    // The release that follows reports a lost lock, and a node that is away.
    if (!isPassing(thrown)) {
      warn(`The command's changes are not recorded: ${reasonOf(thrown)}`);
    }
  }
}
