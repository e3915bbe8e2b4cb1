type MaybePromise<T> = T | Promise<T>;

/** Like try/finally for a `MaybePromise`. A synchronous result costs no microtask. */
export function always<T>(act: () => MaybePromise<T>, end: () => void): MaybePromise<T> {
  let value: MaybePromise<T>;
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
export function orElse<T>(act: () => MaybePromise<T>, undo: (thrown: unknown) => void): MaybePromise<T> {
  return recover(act, (thrown): never => {
    undo(thrown);
    throw thrown;
  });
}

/** Like try/catch for a `MaybePromise`. */
export function recover<T>(
  act: () => MaybePromise<T>,
  failed: (thrown: unknown) => MaybePromise<T>,
): MaybePromise<T> {
  try {
    const value = act();
    return value instanceof Promise ? value.catch(failed) : value;
  } catch (thrown) {
    return failed(thrown);
  }
}

/** Calls `succeeded` or `failed` after an action that may be asynchronous. Their own exceptions are not caught. */
export function attempt<T, R>(
  action: () => MaybePromise<T>,
  succeeded: (value: T) => MaybePromise<R>,
  failed: (thrown: unknown) => MaybePromise<R>,
): MaybePromise<R> {
  let value: MaybePromise<T>;
  try {
    value = action();
  } catch (thrown) {
    return failed(thrown);
  }
  return value instanceof Promise ? value.then(succeeded, failed) : succeeded(value);
}
