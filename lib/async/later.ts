type Later<T> = T | Promise<T>;

/** Like try/finally for a `Later`. A synchronous result costs no microtask. */
export function always<T>(act: () => Later<T>, end: () => void): Later<T> {
  let value: Later<T>;
  try {
    value = act();
  } catch (thrown) {
    end();
    throw thrown;
  }
  if (value instanceof Promise) return value.finally(end);
  end();
  return value;
}

/** Like `always`, but `undo` runs only on failure. It may throw a better error. */
export function orElse<T>(act: () => Later<T>, undo: (thrown: unknown) => void): Later<T> {
  const failed = (thrown: unknown): never => {
    undo(thrown);
    throw thrown;
  };
  try {
    const value = act();
    return value instanceof Promise ? value.catch(failed) : value;
  } catch (thrown) {
    return failed(thrown);
  }
}
