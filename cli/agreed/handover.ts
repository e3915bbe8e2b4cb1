/** The command's side of passing shared files from one holder of a lock to the next. The node does the work. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Waited } from "../../mesh/consensus/agreed/mod.ts";
import { Errno, errnoOf, reasonOf } from "../../os/mod.ts";
import { uptimeMs } from "../base/held_command/mod.ts";
import { visible, warn } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";
import { askAnew, isPassing, isWaitingForVoters } from "./ask_anew.ts";
import type { HeldLease } from "./held_lease.ts";
import { outdatedFileText, remedyForOpenFile } from "./inherited_files.ts";
import { isFreshSoon, type LockWaiter } from "./lock_waiter.ts";

/** However short `--wait` is, the changes get this long to arrive. */
const WAIT_MS_MIN = 10_000;
/** With `--nonblock`, the changes of a connected node get this long. */
const NONBLOCK_MS = 3000;
/** A script is told only of a longer wait, since cron mails every line. */
const SILENT_MS = 5000;
/** After this time, the node looks for late changes while `lock` exits. */
const LATE_END_MS = 5000;
const RETRY_MS = 250;

/** Waits until the node shows the changes of earlier holders. Returns why the command must not run. */
export async function awaitEarlierChanges(
  held: HeldLease,
  { lock, leftMs, timeoutMs }: LockWaiter,
  { skips }: { readonly skips: boolean },
): Promise<string | undefined> {
  const startMs = uptimeMs();
  const hasDeadline = timeoutMs > 0 && timeoutMs < Infinity;
  const endMs = startMs + (timeoutMs === 0 ? NONBLOCK_MS : Math.max(leftMs, WAIT_MS_MIN));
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
      if (!await isFreshSoon(held)) return lost();
      return skips ? undefined : outdatedFileText();
    }
    const waitsFor = visible(answer.waitsFor);
    const isHopeless = answer.state === "stalled" && !hasDeadline ||
      answer.state === "waiting" && answer.isAway && timeoutMs === 0;
    if (uptimeMs() >= endMs || isHopeless) {
      const remedy = remedyForOpenFile(waitsFor) ?? "--no-sync runs it regardless";
      return `The command did not run: the lock ${visible(lock)} still waits for ${waitsFor}. ${remedy}`;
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

/** Releases the lock after its command, with a note of the command's changes. Returns why its result cannot be trusted. */
export async function handOver(held: HeldLease, lock: string): Promise<string | undefined> {
  let undone: string | undefined;
  const trouble = await releaseInTime(held, lock, (text) => undone = text);
  if (trouble) {
    return `the lock ${visible(lock)} was not released in time: ${trouble}. ` +
      "Another holder may have run without the command's changes to shared files: check them, and see lux9 conflicts ls";
  }
  return undone &&
    `it may have read an outdated file. The lock ${visible(lock)} now waits for ${visible(undone)}`;
}

/**
 * If the lease runs out before the release, the next holder goes on without the command's changes. So this returns the reason
 * if there may be changes, and the release was not final in time.
 */
async function releaseInTime(
  held: HeldLease,
  lock: string,
  onUndone: (text: string) => void,
): Promise<string | undefined> {
  const warned = new Set<string>();
  const warnOnce = (text: string) => {
    if (!warned.has(text)) warn(text);
    warned.add(text);
  };
  let mayBeReleased = false;
  let isInHome = false;
  for (;;) {
    try {
      // Each try begins here, since a node that has restarted has to find the changes again.
      const { hasChanges, undone } = await recordChanges(held, lock, warnOnce);
      if (undone) onUndone(undone);
      if (!hasChanges) {
        await held.release(held.ttlMs);
        return undefined;
      }
      held.stopRenewing();
      mayBeReleased = true;
      await askAnew(held.connectOptions, { kind: "release", ...held.lease });
      return undefined;
    } catch (thrown) {
      // A lease that is gone before its time was ended by an earlier try.
      if (errnoOf(thrown) === Errno.ESTALE) {
        return mayBeReleased && held.age < 1 ? undefined : reasonOf(thrown);
      }
      if (!isInHome && !isWaitingForVoters(thrown)) {
        held.stopRenewing();
        isInHome = await held.leaveInHome();
        mayBeReleased ||= isInHome;
      }
      if (!isPassing(thrown) || held.age >= 1) return reasonOf(thrown);
      held.waiting.emit();
      await sleep(RETRY_MS);
    }
  }
}

/** Waits until the node knows what the command has changed in shared volumes. */
async function recordChanges(
  held: HeldLease,
  lock: string,
  warnOnce: (text: string) => void,
): Promise<Extract<Waited, { state: "done" }>> {
  const warnMs = uptimeMs() + SILENT_MS;
  for (;;) {
    const answer = await askAnew(held.connectOptions, { kind: "finish", ...held.lease });
    if (answer.state === "done") {
      for (const warning of answer.warnings) warnOnce(visible(warning));
      return answer;
    }
    held.waiting.emit();
    if (uptimeMs() >= warnMs) warnOnce(`The lock ${visible(lock)} waits for ${visible(answer.waitsFor)}`);
  }
}

/** Tells the node that the command of a lost lock has ended, so that it can look for changes that came too late. */
export async function tellLateEnd(held: HeldLease): Promise<void> {
  const endMs = uptimeMs() + LATE_END_MS;
  while (uptimeMs() < endMs) {
    // The node answers that the lease is gone when it has looked. One that is down looks when it starts.
    const answer = await askAnew(held.connectOptions, { kind: "finish", ...held.lease }, LATE_END_MS)
      .catch(() => undefined);
    if (answer?.state !== "waiting") return;
  }
}

/** Releases the lock of a command that has not run. */
export async function giveBack(held: HeldLease, lock: string): Promise<void> {
  // Without a note the next holder only waits longer, and the release reports a node that is away.
  await recordChanges(held, lock, warn).catch(() => {});
  await held.release(held.ttlMs);
}
