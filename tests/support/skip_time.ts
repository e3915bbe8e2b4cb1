/** Moves `performance.now` of this isolate ahead until the result is disposed of, so that a test need not wait for a long limit. */
export function skipTime(ms: number): Disposable {
  const now = performance.now;
  performance.now = () => now.call(performance) + ms;
  return { [Symbol.dispose]: () => void (performance.now = now) };
}
