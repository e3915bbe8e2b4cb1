/**
 * The methods that take a locale, whose arguments QuickJS ignores. Each gives Node's answer, or fails with the part of Intl
 * that it would need. The default locale is en-US.
 *
 * @module
 */
import { compare } from "./collation.ts";
import { dateText, numberText } from "./formats.ts";
import { type Locales, type Options, requireKnown } from "./known.ts";

/** Turkish, Azeri, Lithuanian, Greek and Armenian have rules of their own. */
const PLAIN_CASE = /^(?!(tr|az|lt|el|hy)\b)[a-z]{2}(-[a-z\d]+)*$/i;

export function defineLocaleMethods(): void {
  replace(String.prototype, {
    localeCompare(this: string, other: unknown, locales?: Locales, options?: Options): number {
      return compare(`${this}`, `${other}`, locales, options);
    },
    toLocaleLowerCase(this: string, locales?: Locales): string {
      requireKnown("Intl", "toLocaleLowerCase", locales, PLAIN_CASE);
      return `${this}`.toLowerCase();
    },
    toLocaleUpperCase(this: string, locales?: Locales): string {
      requireKnown("Intl", "toLocaleUpperCase", locales, PLAIN_CASE);
      return `${this}`.toUpperCase();
    },
  });
  for (const { prototype } of [Number, BigInt]) {
    replace(prototype, {
      toLocaleString(this: number | bigint, locales?: Locales, options?: Options): string {
        return numberText(this.valueOf(), locales, options);
      },
    });
  }
  for (const { prototype } of [Array, Object.getPrototypeOf(Uint8Array)]) {
    replace(prototype, {
      toLocaleString(this: ArrayLike<number | null>, locales?: Locales, options?: Options): string {
        return Array.from(this, (one) => one?.toLocaleString(locales, options) ?? "").join(",");
      },
    });
  }
  for (const method of ["toLocaleString", "toLocaleDateString", "toLocaleTimeString"] as const) {
    replace(Date.prototype, {
      [method](this: Date, locales?: Locales, options?: Options): string {
        return dateText(this, method, locales, options);
      },
    });
  }
  for (const method of ["toString", "toTimeString"] as const) {
    const plain = Date.prototype[method];
    replace(Date.prototype, {
      [method](this: Date): string {
        return plain.call(this).replace("GMT+0000", "$& (Coordinated Universal Time)");
      },
    });
  }
}

function replace(prototype: object, methods: object): void {
  for (const [name, value] of Object.entries(methods)) {
    Object.defineProperty(prototype, name, { value, writable: true, configurable: true });
  }
}
