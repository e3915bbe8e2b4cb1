import { folderProblems } from "../folders/folder_verdict.ts";
import { judgeVault } from "../vaults/vault_verdict.ts";
import type { Facts } from "./facts.ts";
import { type Line, type Overview, vaultLineName } from "./line.ts";
import { problemLine } from "./lines/subject_lines.ts";

/** Nodes up to 0.5.0 leave out the standing problems of a folder or vault that is `working`. This adds them from its row. */
export function withHiddenProblems(
  overview: Overview,
  { folders = [], vaults = [] }: Pick<Facts, "folders" | "vaults">,
): Overview {
  const lines = overview.lines.flatMap((line): Line[] => {
    const isAlone = !overview.lines.some((other) =>
      other.problem && other.kind === line.kind && other.name === line.name
    );
    if (line.level !== "working" || !isAlone) return [line];
    const problems = [
      ...folders.filter(({ folder }) => line.kind === "folder" && folder === line.name).flatMap(
        folderProblems,
      ),
      ...vaults.filter((row) => line.kind === "vault" && vaultLineName(row) === line.name)
        .flatMap((row) => judgeVault(row).problems).filter(({ kind }) => kind !== "lost-folder"),
    ];
    return [...problems.map((problem) => problemLine(line, problem)), line];
  });
  if (lines.length === overview.lines.length) return overview;
  return { ...overview, level: "attention", verdict: "Something needs attention", lines };
}
