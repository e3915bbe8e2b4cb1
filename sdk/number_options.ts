import { NineError } from "../9p/mod.ts";

/**
 * The defaults, overridden by a server's `options`, which may be texts as `--option` gives them. Throws for an unknown
 * name, or a value that is no positive integer.
 */
export function numberOptions<T extends Record<string, number>>(
  options: Readonly<Record<string, unknown>>,
  defaults: T,
): T {
  const given = Object.entries(options).map(([name, value]) => {
    if (!Object.hasOwn(defaults, name)) {
      const known = Object.keys(defaults).join(", ");
      throw new NineError("EINVAL", `There is no option ${JSON.stringify(name)}; the options are ${known}`);
    }
    if (/^[1-9]\d{0,14}$/.test(`${value}`)) return [name, Number(value)];
    throw new NineError(
      "EINVAL",
      `The option ${name} is ${JSON.stringify(value)}: give a whole number from 1 on`,
    );
  });
  return { ...defaults, ...Object.fromEntries(given) };
}
