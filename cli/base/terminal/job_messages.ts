import { Refusal } from "../../../lib/refusal.ts";
import { Exit } from "../exit.ts";
import { note, visible, warn } from "../output.ts";

/** Prints what a job has to say beside its result. */
export const PRINTED_NOTICES = {
  note: (text: string): void => note(visible(text)),
  warn: (text: string): void => warn(visible(text)),
  exactOption: "--exact",
  copyOption: "--to NEW",
};

/** For `catch`: ends the command with a job's refusal, and passes other errors on. */
export function exitOnRefusal(thrown: unknown): never {
  throw thrown instanceof Refusal ? new Exit("failed", visible(thrown.message)) : thrown;
}
