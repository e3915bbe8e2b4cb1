/** `Lux9.prepare`: work that needs only the further inputs, and so can be a part of the script's image. */
import { variable } from "./host.ts";
import { Input } from "./input.ts";

const waiting: (() => Promise<void>)[] = [];
let isOver = false;

/** Returns a function that gives the result of `work`. */
export function prepare<T>(work: (using: (key: string) => Input) => T): () => Awaited<T> {
  if (isOver) throw new Error("Lux9.prepare was called during a run: call it at the top level of the script");
  let result: { value: Awaited<T> } | undefined;
  waiting.push(async () => {
    result = { value: await work(Input.further) };
  });
  return () => {
    if (result) return result.value;
    throw new Error("The preparation has not run yet: use its result inside the translator's function");
  };
}

/** Call this after the script's top level. A trial at installation has no further inputs, and prepares nothing. */
export async function runPreparations(): Promise<void> {
  if (waiting.length > 0 && variable("LUX9_LOAD_ONLY") === undefined) {
    for (const work of waiting) await work();
  }
  isOver = true;
}
