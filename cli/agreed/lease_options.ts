import { InvalidArgumentError } from "commander";
import { Exit } from "../exit.ts";
import { secondsOf } from "../mesh/duration.ts";

/** Seconds, for commander. */
export function parseTtl(text: string): number {
  if (secondsOf(text) <= 86_400) return secondsOf(text);
  throw new InvalidArgumentError("Write a time of up to a day: the lease is renewed while the command runs.");
}

/** Seconds, for commander. A plain number is seconds, as for flock(1), and 0 does not wait. */
export function parseWait(text: string): number {
  return /^\d{1,7}(\.\d{1,9})?$/.test(text) ? Number(text) : secondsOf(text);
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
