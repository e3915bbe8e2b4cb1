import { shellWord } from "./shell_word.ts";

/** A command of Lux9 that a user can paste into a shell. */
export function commandOf(...words: string[]): string {
  return ["lux9", ...words].map(shellWord).join(" ");
}
