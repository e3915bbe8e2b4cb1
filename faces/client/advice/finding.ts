/** `/advice.json`. All lists are empty when all is well. */
export interface Advice {
  /** The urgent ones come first. */
  readonly findings: readonly Finding[];
  readonly muted: readonly Finding[];
  /** The checks that could not read their sources, so their silence means nothing. */
  readonly unchecked: readonly { readonly check: string; readonly reason: string }[];
  /** The node's home, if a command needs `--home` to find it. */
  readonly home?: string;
}

/** A problem that the observer has seen. Its texts may quote the names of anybody's files. */
export interface Finding {
  /** `CHECK` or `CHECK:SUBJECT`, as `only-copy:data`. It stays the same while the problem lasts. */
  readonly id: string;
  readonly check: string;
  /** `urgent`: something fails now, or within a day. */
  readonly severity: "urgent" | "warning";
  /** One sentence. */
  readonly summary: string;
  /** The facts behind it, one a line. */
  readonly evidence: readonly string[];
  /** When the check reports, with its thresholds. */
  readonly rule: string;
  /** The files of the tree that the evidence is from. */
  readonly sources: readonly string[];
  readonly remedy: Remedy;
  /** Neither data nor the quorum is at risk, so it does not fail `status --check`. */
  readonly isHarmless?: boolean;
  /** The ids of findings that follow from this one. `status` and notifications report only the cause. */
  readonly explains?: readonly string[];
}

/** The one command of a finding. The observer never runs it. */
export interface Remedy {
  /** With the program's name. The words `DIR` and `PATH` are the user's to fill in. */
  readonly argv: readonly string[];
  /** `argv` as a line for a shell. */
  readonly command: string;
  /** One sentence on what the command does. */
  readonly effect: string;
  /** The node of the mesh to run it on, if that is another one. */
  readonly on?: string;
}
