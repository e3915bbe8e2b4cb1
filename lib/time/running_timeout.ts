const STEPS = 10;

/**
 * Like `AbortSignal.timeout`, but a stall of this process counts as a tenth of the time at most. A slow machine can spend seconds
 * on loading modules, and an ordinary timer would then fire before the process has looked at its sockets.
 */
export function runningTimeout(ms: number): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController();
  let timer: ReturnType<typeof setTimeout>;
  function wait(steps: number): void {
    if (steps === 0) controller.abort(new DOMException("The time is over", "TimeoutError"));
    else timer = setTimeout(wait, ms / STEPS, steps - 1);
  }
  wait(STEPS);
  return { signal: controller.signal, [Symbol.dispose]: () => clearTimeout(timer) };
}
