import type { Command, Option } from "commander";
import { isDeepStrictEqual } from "node:util";
import { warn } from "../output.ts";

/**
 * Warns when an option replaces the value that it got earlier on the command line, which commander does silently. Call it
 * after adding the option. The warning quotes no value, since that may be a secret.
 */
export function warnOfDroppedValues(command: Command, option: Option, typed: Map<string, unknown>): void {
  const key = option.attributeName();
  command.on(`option:${option.name()}`, (text: string) => {
    const value = command.getOptionValue(key);
    if (typed.has(key) && !isDeepStrictEqual(typed.get(key), value) && !hasCollected(option, text, value)) {
      const flags = command.options.filter((one) => one.attributeName() === key)
        .map(({ long, short }) => long ?? short);
      warn(`${flags.join(" or ")} is given more than once, and only the last one counts`);
    }
    typed.set(key, value);
  });
}

/** Whether the value has more in it than the last text alone would give. */
function hasCollected(option: Option, text: string, value: unknown): boolean {
  if (typeof value !== "object") return false;
  return !isDeepStrictEqual(option.parseArg?.(text, option.defaultValue), value);
}
