import type { Items, MaybePromise } from "lux9";

export type Fields = Readonly<Record<string, string | number | boolean | undefined>>;

/** `NAME` with a line for each field, and `NAME.json`. Undefined fields are left out. */
export function statusFiles(name: string, fields: () => MaybePromise<Fields>): Items {
  return textAndJson(
    name,
    fields,
    (now) => Object.entries(now).flatMap(([key, value]) => value === undefined ? [] : [`${key} ${value}`]),
  );
}

export function textAndJson<T>(
  name: string,
  value: () => MaybePromise<T>,
  lines: (value: T) => string[],
): Items {
  return {
    [name]: async () => lines(await value()).map((line) => `${line}\n`).join(""),
    [`${name}.json`]: async () => `${JSON.stringify(await value(), null, 2)}\n`,
  };
}

/** The first fields of every driver's `status`. */
export function stateOf(error: string | undefined): Fields {
  return { state: error === undefined ? "ready" : "failing", trouble: error };
}
