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
  return recover(act, (thrown): never => {
    undo(thrown);
    throw thrown;
  });
}

/** Like try/catch for a `Later`. */
export function recover<T>(act: () => Later<T>, failed: (thrown: unknown) => Later<T>): Later<T> {
  try {
    const value = act();
    return value instanceof Promise ? value.catch(failed) : value;
  } catch (thrown) {
    return failed(thrown);
  }
}

/** Calls `succeeded` or `failed` after an action that may be asynchronous. Their own exceptions are not caught. */
export function attempt<T, R>(
  action: () => Later<T>,
  succeeded: (value: T) => Later<R>,
  failed: (thrown: unknown) => Later<R>,
): Later<R> {
  let value: Later<T>;
  try {
    value = action();
  } catch (thrown) {
    return failed(thrown);
  }
  return value instanceof Promise ? value.then(succeeded, failed) : succeeded(value);
}
