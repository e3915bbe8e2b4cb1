import { Exit, EXITS, reasonOf } from "../../os/mod.ts";

export { Exit, EXITS };

export function exitsText(): string {
  return `Exit codes: ${Object.values(EXITS).map(({ code, meaning }) => `${code} ${meaning}`).join("; ")}.`;
}

/** Runs a check of the user's arguments: a failure without its own exit code means that the command line is wrong. */
export function asUsage<T>(check: () => T): T {
  try {
    return check();
  } catch (thrown) {
    throw thrown instanceof Exit ? thrown : new Exit("usage", reasonOf(thrown));
  }
}
