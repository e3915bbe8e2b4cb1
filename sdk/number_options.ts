import { NineError } from "../9p/mod.ts";

/** The defaults, overridden by a server's `options`. Throws for an unknown name, or a value that is no positive integer. */
export function numberOptions<T extends Record<string, number>>(
  options: Readonly<Record<string, unknown>>,
  defaults: T,
): T {
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(defaults, name)) {
      const known = Object.keys(defaults).join(", ");
      throw new NineError("EINVAL", `There is no option ${JSON.stringify(name)}; the options are ${known}`);
    }
    if (!Number.isSafeInteger(value) || (value as number) < 1) {
      throw new NineError(
        "EINVAL",
        `The option ${name} is ${JSON.stringify(value)}: give a whole number from 1 on`,
      );
    }
  }
  return { ...defaults, ...options };
}
