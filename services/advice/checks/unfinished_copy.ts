import { commandOf } from "../../../lib/text/lux9_command.ts";
import { type Check, DAY_MS, spanText } from "./check.ts";

export const unfinishedCopy: Check = {
  name: "unfinished-copy",
  rule: "A program keeps rewriting a file, so that its backup has had no complete copy for a day.",
  sources: ["/health.json"],
  find: ({ health, nowMs }) =>
    health.volumes.flatMap(({ name, unfinishedFiles = [] }) =>
      unfinishedFiles.filter(({ sinceMs }) => nowMs - sinceMs >= DAY_MS).map(({ path, sinceMs }) => {
        const subject = path.replaceAll("\n", " ");
        const mute = commandOf("advise", "--mute", `unfinished-copy:${subject}`);
        return {
          subject,
          summary: `The backup has had no complete copy of ${path} for ${spanText(nowMs - sinceMs)}. ` +
            `Pause the program that keeps rewriting it, or accept that with ${mute}`,
          evidence: ["It is stored as it was read, so its parts come from different moments"],
          remedy: {
            argv: ["lux9", "vault", "sync", name],
            effect: "Stores a complete copy, if you have paused or closed the program.",
          },
        };
      })
    ),
};
