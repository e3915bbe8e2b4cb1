import { createHash } from "node:crypto";

/** The commit under test. The short tier chooses by it alone, so that a second run chooses the same. */
export interface History {
  /** Empty outside a git repository. */
  readonly commit: string;
  /** Files that are not committed, or were changed by commits shortly before this one. */
  readonly changed: readonly string[];
}

const LATELY_SEC = 12 * 3600;

/** `version` names the files under test: the commit, with a hash of the changes that are not committed. */
export async function readHistory(root: string): Promise<History & { readonly version: string }> {
  const [commit = "", sec] = await git(root, "log", "-1", "--format=%H%n%ct");
  if (commit === "") return { commit, changed: [], version: "" };
  const lists = await Promise.all([
    git(root, "log", `--max-age=${Number(sec) - LATELY_SEC}`, "--name-only", "--format="),
    git(root, "diff", "--name-only", "HEAD"),
    git(root, "ls-files", "--others", "--exclude-standard"),
  ]);
  const edited = lists.slice(1).flat();
  const hash = createHash("sha256");
  for (const file of edited) {
    hash.update(file).update(await Deno.readFile(`${root}/${file}`).catch(() => "removed"));
  }
  const version = commit.slice(0, 8) + (edited.length > 0 ? `+${hash.digest("hex").slice(0, 8)}` : "");
  return { commit, changed: [...new Set(lists.flat())], version };
}

/** The lines that git prints; none where there is no git or no repository. */
async function git(root: string, ...args: string[]): Promise<string[]> {
  try {
    const { stdout } = await new Deno.Command("git", { args, cwd: root }).output();
    return new TextDecoder().decode(stdout).split("\n").filter((line) => line !== "");
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return [];
    throw thrown;
  }
}
