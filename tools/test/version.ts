import { createHash } from "node:crypto";

/** Names the files under test: the commit, with a hash of the changes that are not committed. Empty outside a git repository. */
export async function versionUnderTest(root: string): Promise<string> {
  const [commit] = await git(root, "rev-parse", "HEAD");
  if (commit === undefined) return "";
  const edited = [
    ...await git(root, "diff", "--name-only", "HEAD"),
    ...await git(root, "ls-files", "--others", "--exclude-standard"),
  ];
  const hash = createHash("sha256");
  for (const file of edited) {
    hash.update(file).update(await Deno.readFile(`${root}/${file}`).catch(() => "removed"));
  }
  return commit.slice(0, 8) + (edited.length > 0 ? `+${hash.digest("hex").slice(0, 8)}` : "");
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
