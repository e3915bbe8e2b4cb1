import { parseNamedAmount } from "../lib/amounts.ts";
import { NineError } from "../9p/mod.ts";

/**
 * The defaults, overridden by a server's `options`, which may be texts as `--option` gives them. Throws for an unknown
 * name, or a value that is no positive integer. A name that ends in `bytes` also takes `200MB`, and one in `Sec` `10m`.
 *
 * @example After `--option idleSec=10m`
 * ```ts
 * import assert from "node:assert/strict";
 * import { numberOptions } from "lux9";
 *
 * const options = numberOptions({ idleSec: "10m" }, { idleSec: 60, rows: 100 });
 * assert.deepEqual(options, { idleSec: 600, rows: 100 });
 * ```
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
    const number = parseNamedAmount(name, `${value}`);
    if (number >= 1 && number < 1e15) return [name, number];
    throw new NineError(
      "EINVAL",
      `The option ${name} is ${JSON.stringify(value)}: give a whole number from 1 on`,
    );
  });
  return { ...defaults, ...Object.fromEntries(given) };
}
