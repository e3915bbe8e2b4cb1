import { type Check, counted, DAY_MS, spanText } from "./check.ts";

const OLD_MS = 7 * DAY_MS;

export const oldConflicts: Check = {
  name: "old-conflicts",
  rule: "A conflict file was written more than a week ago, and is still there.",
  sources: ["/health.json"],
  find: ({ health, nowMs }) =>
    health.volumes.flatMap(({ name, conflicts, oldestConflicts }) => {
      const old = oldestConflicts.filter(({ writtenMs }) => nowMs - writtenMs > OLD_MS);
      if (old.length === 0) return [];
      const more = conflicts - old.length;
      return [{
        subject: name,
        summary: `The volume ${name} has conflicts that are older than a week`,
        evidence: [
          ...old.map(({ path, writtenMs }) => `${path} was written ${spanText(nowMs - writtenMs)} ago`),
          ...more > 0 ? [`lux9 conflicts ls lists ${counted(more, "other conflict")}`] : [],
        ],
        remedy: {
          argv: ["lux9", "conflicts", "resolve", ...old.map(({ path }) => path)],
          effect:
            "Keeps the current versions. These then stay only in history, until that expires, so compare first, with lux9 conflicts show.",
        },
      }];
    }),
};
