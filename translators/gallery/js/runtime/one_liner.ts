import { CODE } from "./error_text.ts";
import { lineOf } from "./console.ts";
import { host } from "./host.ts";
import type { Input } from "./input.ts";
import { print, printResult } from "./output.ts";

/** Runs the code of `js:CODE`, and prints the value of its last statement. */
export async function runOneLiner(code: string, input: Input): Promise<void> {
  // Kept whole, since the code may use several of them.
  const lines = () => (input.bytes(), [...input.lines()]);
  const forms = { input: () => input.text(), json: () => input.json(), bytes: () => input.bytes(), lines };
  for (const [name, make] of Object.entries(forms)) {
    const set = (value: unknown) => Object.defineProperty(globalThis, name, { value, writable: true });
    const get = () => Reflect.get(set(make()), name);
    Object.defineProperty(globalThis, name, { get, set, configurable: true });
  }
  console.log = (...values: unknown[]) => print(lineOf(values));
  await printResult((await host.evaluate(isObject(code) ? `(${code}\n)` : code, CODE)).value);
}

export function locateInOneLiner(line: number): string {
  return `line ${line}`;
}

/** As a statement, `{a: 1}` would be a block. */
function isObject(code: string): boolean {
  if (!/^\s*\{/.test(code)) return false;
  try {
    host.check(`(${code}\n)`, CODE);
    return true;
  } catch {
    return false;
  }
}
