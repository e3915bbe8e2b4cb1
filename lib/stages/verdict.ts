/**
 * The judgement of one folder or vault. Its state says where the changes are. Its problems do not depend on that, so a
 * file that is always being written cannot hide one.
 */
export interface Verdict<State> {
  readonly state: State;
  readonly problems: readonly StandingProblem[];
}

/** A problem that stays until the user acts. Each fails `lux9 status --check`. */
export interface StandingProblem {
  readonly kind:
    | "skipped-mount"
    | "linked-folder"
    | "inner-rules"
    | "unsent-changes"
    | "redirected-path"
    | "unconfirmed"
    | "missed-exclusion"
    | "lost-folder"
    | "guest-key"
    | "unprotected"
    | "object-lock"
    | "refused-read"
    | "incident"
    | "damaged-objects"
    | "evicted-away";
  readonly text: string;
  /** The next step. */
  readonly command?: string;
  /** The backup is not the one that the user has asked for, so `lux9 vault sync` fails too. */
  readonly failsSync: boolean;
}
