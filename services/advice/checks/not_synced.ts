import { type Gap, gapText, needsAttention } from "../../../lib/stages/mod.ts";
import { capitalized, type Check, type Problem } from "./check.ts";

export const notSynced: Check = {
  name: "not-synced",
  rule: "A synced folder is missing, paused, held, incomplete or failing, or a vault is failing.",
  sources: ["/health.json"],
  find: ({ health }) =>
    health.volumes.flatMap(({ name, gaps }) =>
      gaps.filter((gap) => gap.stage === "folder" ? needsAttention(gap) : gap.state === "failing").map((
        gap,
      ) => ({
        subject: `${name}:${gap.name!.replaceAll("\n", " ")}`,
        summary: capitalized(gapText({ ...gap, reason: undefined })),
        evidence: [
          `It may differ from the volume ${name}`,
          ...gap.reason && gap.state !== "paused" ? [gap.reason] : [],
        ],
        remedy: remedyFor(gap, name),
      }))
    ),
};

function remedyFor({ stage, state, name }: Gap, volume: string): Problem["remedy"] {
  const effect = "Tries again once you have removed the cause, and names the failures that remain.";
  if (stage === "vault") return { argv: ["lux9", "vault", "sync", volume], effect };
  if (state === "paused") return { argv: ["lux9", "folder", "resume", name!], effect: "Goes on syncing it." };
  return { argv: ["lux9", "folder", "scan", name!], effect };
}
