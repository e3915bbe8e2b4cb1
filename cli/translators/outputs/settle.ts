import { CACHE_BYTES, type Report } from "./compute_all.ts";

/** A shorter pass is as current as a `stat` through a mount, and is not worth a second one. */
const LONG_PASS_MS = 1000;
const REPEATS_MAX = 2;

/**
 * Runs a pass, and repeats a long one until it changes no copy. If the inputs are replaced during a pass, as by
 * `git checkout`, its copies are a mixture of both versions. Returns the report of all passes together.
 */
export async function untilSettled(
  pass: () => Promise<Report>,
  nowMs: () => number = () => performance.now(),
): Promise<{ report: Report; isSettled: boolean }> {
  let report: Report | undefined;
  for (let repeats = 0;; repeats++) {
    const beganMs = nowMs();
    const last = await pass();
    report = report ? combined(report, last) : last;
    const isSettled = nowMs() - beganMs < LONG_PASS_MS || !isWorthRepeating(last);
    if (isSettled || repeats === REPEATS_MAX) return { report, isSettled };
  }
}

/** Failed outputs, and those that the cache cannot keep, would be computed all over again. */
function isWorthRepeating({ mirror, failed, stopped, bytes }: Report): boolean {
  const hasChanged = mirror !== undefined && mirror.written + mirror.removed > 0;
  return hasChanged && failed.length === 0 && stopped === undefined && bytes <= CACHE_BYTES;
}

function combined(before: Report, last: Report): Report {
  const made = last.computed + last.cached;
  const computed = Math.min(made, before.computed + last.computed);
  const mirror = {
    ...last.mirror!,
    written: before.mirror!.written + last.mirror!.written,
    removed: before.mirror!.removed + last.mirror!.removed,
  };
  return { ...last, computed, cached: made - computed, nodes: before.nodes, mirror };
}
