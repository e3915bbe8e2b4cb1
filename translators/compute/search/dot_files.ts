import { notice } from "../../../lib/text/notice.ts";
import type { Exclusion } from "../../recipe/mod.ts";

/** The files of editors, desktops and version control, which nobody misses in an output. */
const NEVER_MISSED =
  /(^|\/)\.(git|gitkeep|gitignore|gitattributes|hg|svn|DS_Store|(lux9|#|_)[^/]*|[^/]*\.sw[a-p])$/;
/** `compute --to` leaves this file in its folder. */
export const COPIES_RECORD = ".lux9-outputs.json";
const NAMED_MAX = 5;
const KEPT_MAX = 1000;

/** The names that a recipe's wildcards have passed over only because they begin with a dot, during one search. */
export class DotFiles {
  /** As the recipe spells them. */
  readonly paths = new Set<string>();
  /** Those that one of its globs has matched. */
  readonly taken = new Set<string>();
  /** The folders with the copies of another build that a search in depth has entered. */
  readonly targets = new Set<string>();
  #hasMore = false;

  constructor(readonly exclusion: Exclusion | undefined) {}

  add(path: string): void {
    if (this.exclusion?.covers(path) || NEVER_MISSED.test(path) || this.paths.has(path)) return;
    if (this.paths.size < KEPT_MAX) this.paths.add(path);
    else this.#hasMore = true;
  }

  /** `isTaken` tells whether another glob of the recipe has the path. */
  notes(recipePath: string, isTaken: (path: string) => boolean): string[] {
    const paths = [...this.paths].filter((path) => !this.taken.has(path) && !isTaken(path)).sort();
    const notes = [...this.targets].slice(0, NAMED_MAX).map((folder) =>
      `${recipePath}: ${
        notice(
          `** also searches ${folder}, which has the copies of another lux9 compute --to. If they are no inputs, name it under exclude`,
        )
      }`
    );
    if (this.#hasMore && paths.length <= NAMED_MAX) {
      const text =
        `wildcards may leave out further names that begin with a dot, since only the first ${KEPT_MAX} were checked`;
      notes.push(`${recipePath}: ${notice(text)}`);
    }
    if (paths.length === 0) return notes;
    const named = paths.slice(0, NAMED_MAX).join(", ") + (paths.length > NAMED_MAX ? " and others" : "");
    const text = `wildcards leave out names that begin with a dot: ${named}. ` +
      'To include them, add a glob that has the dot, such as DIR/**/.htaccess or DIR/**/.well-known/**. To silence this, add ".*" under exclude';
    return [...notes, `${recipePath}: ${notice(text)}`];
  }
}
