/** The names in a git repository, as gitrepository-layout(5) describes them. */

/** A path in a repository's own directory. */
export interface GitPath {
  /** That directory, such as `src/.git`. */
  readonly dir: string;
  readonly rest: string;
}

/** The refs and messages that git keeps at the top of a repository. */
const CAPITALS =
  "(?:[A-Z_]+_)?HEAD|AUTO_MERGE|(?:MERGE|BISECT|NOTES_MERGE)_[A-Z_]+|SQUASH_MSG|[A-Z]+_EDITMSG|EDIT_DESCRIPTION";
/** The single files that git replaces by way of a `NAME.lock`. */
const FILES = [
  CAPITALS,
  String.raw`index(?:\.stash\.\d+)?|next-index-\d+|sharedindex\.\w+`,
  String.raw`config(?:\.worktree)?|packed-refs(?:\.new)?|shallow|gc\.(?:pid|log)`,
  "info/(?:sparse-checkout|grafts)",
  "(?:rebase-merge|rebase-apply|sequencer)(?:/[^/]+)?",
].join("|");
/** The directories in which git forbids other names that end in `.lock`. */
const REFS = "(?:refs|logs/refs|reftable)(?:/.*)?|logs(?:/HEAD)?";
/** The names that a linked worktree has too. Users put worktrees below `.git`, even into `.git/worktrees/NAME` itself. */
const PER_WORKTREE = String.raw`(?:${FILES}|${REFS}|gitdir|commondir|locked)(?:\.lock|\.conflict-[^/]*)?`;
const WORKTREES = `worktrees(?:/[^/]+(?:/${PER_WORKTREE})?)?`;
const OWN = `objects(?:/.*)?|${PER_WORKTREE}|${WORKTREES}`;
/** In a bare repository or a submodule, only names that git uses count. */
const LAYOUTS = [
  String.raw`\.git/(?:worktrees/[^/]+/)?modules/.+?/(${OWN})$`,
  String.raw`\.git/(${OWN})$`,
  String.raw`^.*/\.git/(.+)$`,
]
  .map((pattern) => new RegExp(pattern, "s"));

/** The locks and temporary files of a running git. Any other name may be the user's, such as a worktree's `Cargo.lock`. */
export const SCRATCH: RegExp = anyOf([
  String.raw`(?:worktrees/[^/]+/)?(?:${FILES}|${REFS})\.lock$`,
  String.raw`gc\.pid$|packed-refs\.new$|svn/.*\.lock$`,
  String.raw`objects/(?:tmp_obj|(?:maintenance|schedule)\.lock$)`,
  String.raw`objects/(?:[0-9a-f]{2}|pack|info)/(?:.*/)?(?:tmp_|\.tmp-|[^/]*\.lock$)`,
]);
/** Refs, their logs, and the state of a command such as a merge or a rebase. */
export const STATE: RegExp = anyOf([
  "refs/[^/]+/|refs/(?:stash|bisect|rewritten)$|(?:logs|reftable|rr-cache|objects/info)/",
  `(?:rebase-merge|rebase-apply|sequencer)(?:/|$)|(?:${CAPITALS}|${WORKTREES})$`,
  String.raw`shallow$|sharedindex\.|gc\.log$|objects/pack/multi-pack-index`,
]);
/** Objects, refs and their logs. The log of `refs/stash` is the only list of the stashes. */
export const HISTORY = /^(worktrees\/[^/]+\/)?(objects|refs|reftable|logs)(\/|$)/;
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

/** Matches a text that begins with one of the patterns. */
function anyOf(patterns: readonly string[]): RegExp {
  return new RegExp(`^(?:${patterns.join("|")})`, "s");
}
