import type { Command, Option } from "commander";
import { isDeepStrictEqual } from "node:util";

/**
 * Refuses an option that would replace the value that it got earlier on the command line, which commander does silently. Call
 * it after adding the option. The error quotes no value, since that may be a secret.
 */
export function refuseDroppedValues(command: Command, option: Option, typed: Map<string, unknown>): void {
  const key = option.attributeName();
  command.on(`option:${option.name()}`, (text: string) => {
    const value = command.getOptionValue(key);
    const isDropped = typed.has(key) && !isDeepStrictEqual(typed.get(key), value) &&
      !hasCollected(option, text, value);
    if (isDropped || redefinesKey(option, text, value)) {
      const flags = command.options.filter((one) => one.attributeName() === key)
        .map(({ long, short }) => long ?? short);
      command.error(
        `error: ${flags.join(" or ")} is given more than once with different values: give only one`,
      );
    }
    typed.set(key, value);
  });
}

/** Whether the value has more in it than the last text alone would give. */
function hasCollected(option: Option, text: string, value: unknown): boolean {
  if (option.parseArg === undefined || !["object", "string"].includes(typeof value)) return false;
  return !isDeepStrictEqual(option.parseArg(text, option.defaultValue), value);
}

/** Whether an option that collects pairs, as `--option KEY=VALUE` does, has got another value for this key. */
function redefinesKey({ flags, long }: Option, text: string, value: unknown): boolean {
  const takesPairs = flags.includes("=") || long === "--env";
  if (!takesPairs || !Array.isArray(value) || !text.includes("=")) return false;
  const start = text.slice(0, text.indexOf("=") + 1);
  return value.some((pair) => typeof pair === "string" && pair !== text && pair.startsWith(start));
}
