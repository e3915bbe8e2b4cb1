import type { Crashes } from "../health.ts";
import { type Check, counted, MINUTE_MS, spanText } from "./check.ts";

const IN_A_ROW_MIN = 3;
const RECENT_MIN = 5;
const RECENT_MS = 10 * MINUTE_MS;
/** After this time without a crash, the supervisor counts anew. */
const HEALTHY_MS = 5000;

export const crashLoop: Check = {
  name: "crash-loop",
  rule: "A server has crashed three times in a row, or five times in ten minutes, and has not recovered.",
  sources: ["/health.json"],
  find: ({ health, nowMs }) =>
    health.crashes.filter((crashes) => isLooping(crashes, nowMs)).map((
      { name, timesMs, reason, errorKind },
    ) => ({
      subject: name,
      isUrgent: true,
      summary: `The server ${name} ${
        errorKind === "kernel-lacks-feature" ? "cannot start on this kernel" : "keeps crashing"
      }`,
      evidence: [
        `Its last ${counted(timesMs.length, "death")} came within ${spanText(nowMs - timesMs[0])}`,
        `The last reason: ${reason}`,
      ],
      remedy: errorKind === "kernel-lacks-feature"
        ? { argv: ["lux9", "doctor"], effect: "Names what this machine lacks, and what to do about it." }
        : {
          argv: ["lux9", "server", "stop", name],
          effect: `Stops it until lux9 server start. lux9 server logs ${name} has its output.`,
        },
    })),
};

function isLooping({ inARow, timesMs }: Crashes, nowMs: number): boolean {
  if (inARow >= IN_A_ROW_MIN) return true;
  const recent = timesMs.slice(-RECENT_MIN);
  if (recent.length < RECENT_MIN || nowMs - recent[0] > RECENT_MS) return false;
  // A slow loop is over once the child has lived twice as long as in it.
  const longestMs = Math.max(...recent.slice(1).map((ms, i) => ms - recent[i]));
  return nowMs - recent.at(-1)! < Math.max(HEALTHY_MS, 2 * longestMs);
}
