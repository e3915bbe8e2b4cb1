import { shellWord } from "../../../lib/text/shell_word.ts";
import type { IgnoredNames } from "../sync/mod.ts";

/** Says which names a synced folder keeps out of the backup folder `top`, and gives the command that includes them. */
export function ignoredByInnerText(
  top: string,
  vault: string,
  { dir, paths, hasMore }: IgnoredNames,
): { text: string; command: string } {
  const inner = `${top}/${dir}`;
  return {
    text: `the ignore rules of the synced folder ${inner} also keep ${paths.join(", ")}${
      hasMore ? " and more" : ""
    } out of the backup of ${top}`,
    command: ["lux9", "vault", "add", top, vault, "--include-ignored", inner].map(shellWord).join(" "),
  };
}
