/** One thing that users ask for, and the command that does it. */
export interface Intent {
  /**
   * The command's words. A word in capitals is a slot of `slots.ts`. A part in brackets is left out unless its slots are filled, and
   * the request has each concept that is written as `?concept`.
   */
  readonly run: string;
  /** Its released name, if `run` has changed since: programs and remembered choices have it. */
  readonly name?: string;
  /** The command's effect in words, with the same slots. */
  readonly says: string;
  /** Absent if the command changes nothing. */
  readonly undo?: Undo;
  /** The required kind of its paths. If the tree shows otherwise, the intent has no plan. */
  readonly needs?: "file" | "mount" | "volume";
  /** It removes or replaces something, so a sweeping request, or one without an object, is asked back. */
  readonly destroys?: true;
  /**
   * Keywords, as alternatives with commas between. All terms of one must be there: a concept of the lexicon, a word in any form,
   * `=word` in just this form, `^word` at the beginning, `@kind` for a name of that kind, `asks` for a question, `a|b` for either, `!a` for its absence. Each `+` or `-` changes the weight.
   */
  readonly cues: string;
  /** Requests, with `|` or a new line between. A word in capitals stands for a name of that kind. */
  readonly examples: string;
}

export type Undo =
  /** The slots whose paths or volumes change. A snapshot brings them back. */
  | { readonly snapshot: string }
  /** The command only edits lux9.yaml, which has generations. */
  | "configuration"
  /** The opposite command, with the same slots. */
  | { readonly run: string }
  /** Why `lux9 undo` cannot take it back, or what does. */
  | { readonly never: string };

/** The command up to its first slot: `cat PAST`, `rollback --list`. No two intents have the same. */
export function nameOf({ run, name }: Intent): string {
  return name ?? /^[^A-Z[]*[A-Z]*/.exec(run)![0].trim();
}

/** `snapshot restore` */
export function commandOf({ run }: Intent): string {
  return /^[a-z -]*?(?= [^a-z]|$)/.exec(run)![0];
}

export function examplesOf({ examples }: Intent): string[] {
  return examples.split(/[|\n]/).map((example) => example.trim()).filter((example) => example !== "");
}
