/** Whether a folder is local, or lies in one that is. The path begins at the volume's root, with a slash. */
export type LocalRule = (folder: string) => boolean;

/**
 * The rule for globs as gitignore(5) writes them: a glob without a slash matches a name at any depth, any other a path
 * from the root, and `!` takes back an earlier match. Undefined for no globs.
 */
export async function localRule(globs: readonly string[]): Promise<LocalRule | undefined> {
  if (globs.length === 0) return undefined;
  // Most nodes have no such globs, and do without this module in their main isolate.
  const { matcher } = await import("../../../state/tree/mod.ts");
  const matches = matcher(globs.map(anchored));
  return (folder) => {
    for (let end = folder.length; end > 1; end = folder.lastIndexOf("/", end - 1)) {
      if (matches(folder.slice(0, end))) return true;
    }
    return false;
  };
}

function anchored(glob: string): string {
  const sign = glob.startsWith("!") ? "!" : "";
  const bare = glob.slice(sign.length).replace(/\/+$/, "");
  return sign + (bare.includes("/") ? bare.replace(/^(\.?\/)?/, "/") : bare);
}
