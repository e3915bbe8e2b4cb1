import { isWithin } from "../../../os/mod.ts";
import type { PathRule } from "./landlock.ts";
import { existingRules } from "./paths.ts";

/**
 * The first of these files that a process with these rules cannot read. A Landlock rule names an inode, so it does not cover a file
 * that has replaced the granted one, or that has appeared since.
 */
export async function firstReplacedFile(
  files: readonly string[],
  rules: readonly PathRule[],
): Promise<string | undefined> {
  const isCovered = (file: PathRule) =>
    rules.some((rule) =>
      rule.isFolder
        ? isWithin(file.path, rule.path)
        : rule.device === file.device && rule.inode === file.inode
    );
  return (await existingRules(files, "read")).find((file) => !isCovered(file))?.named;
}
