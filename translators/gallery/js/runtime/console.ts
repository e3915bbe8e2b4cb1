import { host, STDERR } from "./host.ts";
import { isLong } from "./numbers.ts";
import { withCollections } from "./output.ts";

const FORMATS: Readonly<Record<string, (value: unknown) => unknown>> = {
  d: (value) => typeof value === "bigint" ? `${value}n` : Number(value),
  i: (value) => typeof value === "bigint" ? `${value}n` : parseInt(parsable(value)),
  f: (value) => parseFloat(parsable(value)),
  j: (value) => JSON.stringify(value),
  c: () => "",
};

const note = (...values: unknown[]): void => host.write(STDERR, lineOf(values).toWellFormed());

export const CONSOLE = {
  ...{ log: note, info: note, debug: note, warn: note, error: note, trace: note },
  assert: (holds: unknown, ...values: unknown[]): void =>
    holds ? undefined : note("Assertion failed:", lineOf(values).trimEnd()),
};

/** As `console.log` prints them, with objects as JSON. */
export function lineOf([...values]: readonly unknown[]): string {
  if (typeof values[0] === "string" && values.length > 1 && values[0].includes("%")) {
    values.unshift(
      String(values.shift()).replace(
        /%([sdifjoOc%])/g,
        (whole, letter: string) =>
          letter === "%"
            ? "%"
            : values.length === 0
            ? whole
            : String((FORMATS[letter] ?? shown)(values.shift())),
      ),
    );
  }
  return `${values.map(shown).join(" ")}\n`;
}

export function shown(value: unknown): string {
  if (typeof value !== "object" || value instanceof Error || value instanceof RegExp) return String(value);
  try {
    return JSON.stringify(value, withCollections);
  } catch {
    // It has a cycle.
    return Object.prototype.toString.call(value);
  }
}

/** A long number stays one, so that it keeps its digits. */
function parsable(value: unknown): string {
  return isLong(value) ? value as unknown as string : String(value);
}
