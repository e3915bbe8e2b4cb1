import { INTL_ADVICE, missing } from "../missing.ts";

export type Locales = string | string[];
export type Options = Readonly<Record<string, unknown>>;

/** Fails unless the first locale, and each option as `name: value`, fit their patterns. */
export function requireKnown(
  part: string,
  method: string,
  locales: Locales | undefined,
  knownLocale: RegExp,
  options?: Options,
  knownOption?: RegExp,
): void {
  const lack = (argument: string) =>
    missing(
      `${part}, which ${method} needs for ${argument}`,
      part.endsWith("Format") ? INTL_ADVICE : undefined,
    );
  const locale = Array.isArray(locales) ? locales[0] : locales;
  if (locale !== undefined && !knownLocale.test(locale)) lack(`the locale ${locale}`);
  for (const name in options) {
    if (options[name] !== undefined && !knownOption?.test(`${name}: ${options[name]}`)) {
      lack(`${name}: ${options[name]}`);
    }
  }
}

/** The Intl of a polyfill. It is not read unless it exists, since that would count as the script's looking for it. */
export function polyfill(): Partial<typeof Intl> | undefined {
  return "Intl" in globalThis ? Intl : undefined;
}
