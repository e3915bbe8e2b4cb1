/** A command that may be what a request asks for. */
export interface Plan {
  /** The words after `lux9`. They are passed to the program as they are, never to a shell. */
  readonly argv: readonly string[];
  /** The same, quoted for a shell: to show and to copy. */
  readonly command: string;
  readonly summary: string;
  /** Names the kind of plan, whatever its operands. */
  readonly intent: string;
  readonly changes: boolean;
  /** Whether `lux9 undo` takes it back. */
  readonly undoable: boolean;
  /** How it is undone, or why it cannot be, as a sentence. */
  readonly undo: string;
  /** Present if it is `undoable`. */
  readonly safeguard?: Safeguard;
  /** The paths of the tree that it names. */
  readonly paths: readonly string[];
  /** Words of `argv`, such as NODE, that the request left open. Such a plan cannot run. */
  readonly missing: readonly string[];
  /** Warnings, and the count and size of the files that it touches. */
  readonly notes: readonly string[];
}

export type Safeguard =
  /** A snapshot of each volume comes first. `inside` is the path from the volume's root. */
  | { readonly kind: "snapshot"; readonly places: readonly VolumePath[] }
  | { readonly kind: "configuration" }
  | { readonly kind: "command"; readonly argv: readonly string[] };

export interface VolumePath {
  readonly volume: string;
  readonly path: string;
  readonly inside: string;
}

export interface Answer {
  readonly request: string;
  /** Present if the request is asked back. There are no plans then. */
  readonly question?: string;
  /** The page of the manual for a how-to question or a request without a plan, as a path in the program's folder. */
  readonly page?: string;
  /** The heading of the section to read, if the page is a chapter of the guide. */
  readonly section?: string;
  /** The best one first. */
  readonly plans: readonly Plan[];
}

export const REQUEST_LENGTH_MAX = 500;

/** An answer as programs get it. The safeguards are the business of the command that runs a plan. */
export function shownOf(answer: Answer): Omit<Answer, "plans"> & { plans: Omit<Plan, "safeguard">[] } {
  return { ...answer, plans: answer.plans.map(({ safeguard: _, ...plan }) => plan) };
}
