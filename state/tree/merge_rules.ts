import { matcher } from "./globs.ts";
import { isMergeable } from "./mergeable.ts";

/**
 * Extensions of prose and source code. Structured data is left out: a line merge often leaves it malformed.
 */
const TEXT_ENDINGS = [
  ..."md markdown txt text rst adoc asciidoc org tex bib typ textile mdx pod man".split(" "),
  ..."ts tsx js jsx mjs cjs mts cts vue svelte html htm css scss sass less".split(" "),
  ..."c h cc cpp cxx hh hpp hxx m mm go rs zig swift kt kts java scala groovy clj cljs ex exs erl hrl hs"
    .split(" "),
  ..."lhs ml mli fs fsx cs vb py pyi rb php pl pm lua r jl nim d dart v sv vhd vhdl s asm f f90 f95 pas"
    .split(" "),
  ..."sh bash zsh fish ksh awk sed ps1 bat cmd tcl el lisp scm rkt sql graphql proto cmake mk nix".split(" "),
];
const TEXT_NAMES = [
  "README",
  "LICENSE",
  "COPYING",
  "AUTHORS",
  "CHANGES",
  "NEWS",
  "TODO",
  "Makefile",
  "Dockerfile",
];

/** The globs of a volume that configures none. */
export const MERGE_DEFAULT: readonly string[] = [
  ...TEXT_ENDINGS.map((ending) => `*.${ending}`),
  ...TEXT_NAMES,
  "!*lock*.*",
  "!*.min.*",
];

/** Overrides any volume's globs: git merges its own files, and recipes replicate whole. */
const NEVER = ["!.git/**", "!**/.git/**", "!*.fn"];
const GLOBS_MAX = 256;

/** Selects the files that merge as text, by globs on their paths within the volume. */
export class MergeRules {
  readonly #matches: (path: string) => boolean;

  /** Throws RangeError for too many globs, or for one that is empty or too long. */
  constructor(globs: readonly string[] = MERGE_DEFAULT) {
    if (globs.length > GLOBS_MAX) {
      throw new RangeError(`A rule has ${globs.length} globs, and at most ${GLOBS_MAX}`);
    }
    this.#matches = matcher([...globs, ...NEVER]);
  }

  /**
   * Whether these contents may merge as text. `path` is the file's path in the volume, without a leading
   * slash, at its first close.
   */
  merges(path: string, bytes: Uint8Array): boolean {
    return this.allows(path) && isMergeable(bytes);
  }

  allows(path: string): boolean {
    return this.#matches(path);
  }
}
