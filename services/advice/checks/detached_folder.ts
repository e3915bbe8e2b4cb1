import { shellWord } from "../../../lib/text/shell_word.ts";
import type { Check } from "./check.ts";

export const detachedFolder: Check = {
  name: "detached-folder",
  rule: "A volume reads its large files from a thin folder that is no longer synced.",
  sources: ["/health.json"],
  find: ({ health }) =>
    health.volumes.flatMap(({ name, detachedFolders = [] }) =>
      detachedFolders.map(({ folder, path = "PATH" }) => ({
        subject: `${name}:${folder.replaceAll("\n", " ")}`,
        summary: `The volume ${name} has large files only in ${folder}, which is no longer synced`,
        evidence: [
          "The folder was thin, so the volume loses the files that are changed or deleted there",
          `To sync it again, also at a new place: lux9 folder add FOLDER ${shellWord(path)} --thin`,
          `If it is gone for good: lux9 folder rm ${shellWord(folder)} --forget`,
        ],
        remedy: {
          argv: ["lux9", "folder", "rm", folder],
          effect: "Copies the files into the volume, if they fit.",
        },
      }))
    ),
};
