/** The names in a git repository, as gitrepository-layout(5) describes them. */

/** A path in a repository's own directory. */
export interface GitPath {
  /** That directory, such as `src/.git`. */
  readonly dir: string;
  readonly rest: string;
}

/** In a bare repository or a submodule, only names that git uses count. */
const OWN = String
  .raw`(?:objects|refs|logs|reftable|worktrees)(?:/.*)?|(?:HEAD|packed-refs|config|shallow|index)(?:\.[^/]*)?|gc\.pid`;
const LAYOUTS = [
  String.raw`/\.git/modules/.+?/(${OWN})$`,
  String.raw`/\.git/(.+)$`,
  String.raw`\.git/(${OWN})$`,
]
  .map((pattern) => new RegExp(pattern, "s"));
export const SCRATCH = /\.lock$|^gc\.pid$|^packed-refs\.new$|^objects\/(.*\/)?(tmp_|\.tmp-)/s;
/** Refs, their logs, and the state of a command such as a merge or a rebase. */
export const STATE =
  /^(refs\/[^/]+\/|(logs|reftable|rr-cache|objects\/info)\/|(rebase-merge|rebase-apply|sequencer|worktrees)(\/|$)|[A-Z_]+$|shallow$|sharedindex\.|gc\.log$|refs\/(stash|bisect|rewritten)$|objects\/pack\/multi-pack-index)/;
export const PACKABLE = /^objects\/([0-9a-f]{2}(\/|$)|pack\/)/;
/** Without one of these, git does not take a directory for a repository. */
export const ESSENTIAL: readonly string[] = ["HEAD", "objects", "refs"];

/** `path` lies below `root`, which may itself be a repository's directory. */
export function splitGitPath(path: string, root = ""): GitPath | undefined {
  const whole = `${root.endsWith(".git") ? root : ""}/${path}`;
  if (!whole.includes(".git/")) return undefined;
  for (const layout of LAYOUTS) {
    const rest = layout.exec(whole)?.[1];
    if (rest !== undefined && rest.length <= path.length) {
      return { dir: path.slice(0, -rest.length - 1), rest };
    }
  }
}
