import { Errno } from "../../mod.ts";
import { c } from "../libc.ts";

/**
 * Makes a function of libc fail with this errno, until the result is disposed of. `when` chooses among its calls, by their arguments.
 * The other calls are real.
 */
export function failingCall(
  name: keyof typeof c,
  code: keyof typeof Errno,
  when: (...args: unknown[]) => boolean = () => true,
): Disposable {
  const real = c[name] as (...args: unknown[]) => unknown;
  const errno = new Int32Array(Deno.UnsafePointerView.getArrayBuffer(c.__errno_location()!, 4));
  function value(...args: unknown[]): unknown {
    if (!when(...args)) return real(...args);
    errno[0] = Errno[code];
    return -1;
  }
  Object.defineProperty(c, name, { value, configurable: true });
  return { [Symbol.dispose]: () => void Reflect.deleteProperty(c, name) };
}
