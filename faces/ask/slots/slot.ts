import type { FindLocal, Mention } from "../names/mentions.ts";
import type { Surroundings } from "../names/surroundings.ts";
import type { Reading } from "../reading.ts";

/** All that the operands of a command are taken from. */
export interface Situation extends Reading {
  readonly around: Surroundings;
  readonly now: Date;
  readonly findLocal: FindLocal;
}

/** The operands for one slot of an intent. */
export interface Filling {
  readonly words: readonly string[];
  /** The names of the request that it accounts for. */
  readonly uses?: readonly Mention[];
  /** The paths of the tree that it stands for. */
  readonly paths?: readonly string[];
  /** Other paths that its names could mean. */
  readonly rivals?: readonly string[];
  readonly notes?: readonly string[];
  /** A path that should exist, and the warning if it does not. */
  readonly expects?: { readonly path: string; readonly otherwise: string };
}

export interface Slot {
  /** Stands in the plan if the request leaves the slot open. Without one, the intent has no plan then. */
  readonly placeholder?: string;
  fill(situation: Situation): Filling | undefined;
}

/** A slot of one word. */
export function wordSlot(placeholder: string, find: (situation: Situation) => string | undefined): Slot {
  return {
    placeholder,
    fill(situation: Situation): Filling | undefined {
      const word = find(situation);
      return word === undefined ? undefined : { words: [word] };
    },
  };
}

/** The mentions that have something, with the doubtful ones only if there are no others. */
export function mentioning({ mentions }: Reading, has: (mention: Mention) => unknown): Mention[] {
  const all = mentions.filter(has);
  return all.some((one) => !one.isWeak) ? all.filter((one) => !one.isWeak) : all;
}

/** The last word before a mention, articles and nouns such as "folder" aside. */
export function wordBefore({ words }: Reading, at: number): string {
  const isNoun = (spelling: string) =>
    /^(the|my|our|a|an|new|folder|directory|dir|volume|file|snapshot)$/.test(spelling);
  return words.slice(0, at).findLast(({ spelling }) => !isNoun(spelling))?.spelling ?? "";
}
