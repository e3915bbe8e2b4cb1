import { InvalidArgumentError } from "commander";
import { Exit } from "../base/exit.ts";
import { secondsOf } from "../base/command_line/option_values.ts";

/** Whole seconds, for commander. */
export function parseTtl(text: string): number {
  const seconds = Math.ceil(secondsOf(text));
  if (seconds <= 86_400) return seconds;
  throw new InvalidArgumentError("Write a time of up to a day: the lease is renewed while the command runs.");
}

/** The name of a lock or job. Throws the usage. */
export function checkedName(name: string | undefined): string {
  if (name === undefined) throw new Exit("usage", "The name is missing: give one, or --list");
  if (name === "") throw new Exit("usage", "The name is empty: is a variable not set?");
  if (!/^\P{Cc}{1,200}$/u.test(name)) throw new Exit("usage", "A name has 1 to 200 printable characters");
  return name;
}

/** Throws the usage with this message unless the options go together. */
export function checkUsage(holds: unknown, message: string): void {
  if (!holds) throw new Exit("usage", message);
}
