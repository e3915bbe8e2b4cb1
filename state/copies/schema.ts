/** Schemas for the two JSON messages that the state Worker takes. zod would make each of its starts a sixth longer. */

/** Returns the value, or throws an error that names `path` and the allowed values. */
export type Schema<T> = (value: unknown, path: string) => T;

function satisfying<T>(allowed: string, isAllowed: (value: unknown) => boolean): Schema<T> {
  return (value, path) => {
    if (isAllowed(value)) return value as T;
    throw new Error(`${path} must be ${allowed}, not ${JSON.stringify(value)?.slice(0, 80) ?? "missing"}`);
  };
}

export const flag: Schema<boolean> = satisfying("true or false", (value) => typeof value === "boolean");

export const count: Schema<number> = satisfying(
  "a whole number from 0",
  (value) => Number.isSafeInteger(value) && value as number >= 0,
);

export const hexKey: Schema<string> = satisfying(
  "64 hexadecimal digits",
  (value) => typeof value === "string" && /^[0-9a-f]{64}$/.test(value),
);

export function text(lengthMax: number, lengthMin = 0): Schema<string> {
  return satisfying(
    `a text of ${lengthMin} to ${lengthMax} characters`,
    (value) => typeof value === "string" && value.length >= lengthMin && [...value].length <= lengthMax,
  );
}

export function oneOf<const T>(values: readonly T[]): Schema<T> {
  return satisfying(`one of ${values.join(", ")}`, (value) => values.includes(value as T));
}

export function optional<T, Fallback extends T | undefined = undefined>(
  schema: Schema<T>,
  fallback?: Fallback,
): Schema<T | NoInfer<Fallback>> {
  return (value, path) => value === undefined ? fallback as Fallback : schema(value, path);
}

export function list<T>(item: Schema<T>, lengthMax: number): Schema<T[]> {
  const array = satisfying<unknown[]>(
    `a list of at most ${lengthMax} items`,
    (value) => Array.isArray(value) && value.length <= lengthMax,
  );
  return (value, path) => array(value, path).map((one, i) => item(one, `${path}[${i}]`));
}

/** Refuses unknown keys. */
export function object<T>(fields: { readonly [Key in keyof Required<T>]: Schema<T[Key]> }): Schema<T> {
  const record = satisfying<Record<string, unknown>>(
    "an object",
    (value) => typeof value === "object" && value !== null && !Array.isArray(value),
  );
  const knownKey = oneOf(Object.keys(fields));
  return (value, path) => {
    const given = record(value, path);
    for (const key of Object.keys(given)) knownKey(key, `a key of ${path}`);
    const entries = Object.entries<Schema<unknown>>(fields)
      .map(([key, field]) => [key, field(given[key], `${path}.${key}`)]);
    return Object.fromEntries(entries.filter(([, found]) => found !== undefined));
  };
}
