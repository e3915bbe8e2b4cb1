import { type MaybePromise, then as goOn } from "./server/file_server.ts";

/** The result of `await import()`: to the type checker a module with a `then` is a Promise. */
type Module = Omit<typeof import("./mod.ts"), "then">;
/**
 * Keeps the type checker from taking the first signature for a Promise's: for that it asks that the module have this
 * property too, which a call of `then` need not.
 */
type Caller = void | { Engine: unknown; isPromise?: never };

/**
 * Goes on with a value that is there now or later; now costs no microtask.
 *
 * A module that exports a function of this name is taken for a Promise by `await import()`, which calls the function with
 * two of its own. It is given the module's exports then.
 */
export function then<T, R>(
  this: Caller,
  value: MaybePromise<T>,
  next: (value: T) => MaybePromise<R>,
): MaybePromise<R>;
/** Not for programs: a Promise's, as the type checker sees it. */
export function then(resolve: (module: Module) => void, reject: () => void, more: never): void;
export function then(this: unknown, value: unknown, next: (value: unknown) => unknown): unknown {
  if (this === undefined || !isNative(value) || !isNative(next)) return goOn(value, next);
  fulfil(this as object, value as (module: object) => void);
}

/** The functions by which a Promise is settled, which no program can write itself. */
function isNative(value: unknown): boolean {
  return typeof value === "function" && value.name === "" && /\{\s*\[native code\]\s*\}$/.test(String(value));
}

/** A Promise that is resolved looks for `then` once more, and must not find it at that moment. */
function fulfil(module: object, resolve: (module: object) => void): void {
  let isLookedAt = true;
  const exports = Object.defineProperty({ ...module }, "then", {
    enumerable: true,
    get: () => isLookedAt ? undefined : then,
  });
  resolve(exports);
  isLookedAt = false;
}
