import type { MaybePromise } from "../../9p/mod.ts";
import { WasiError } from "./errno.ts";

/** A guest waits for the answer of a call, so a file server behind it must have one at once. */
export function now<T>(answer: MaybePromise<T>): T {
  if (!(answer instanceof Promise)) return answer;
  // Avoids an unhandled rejection.
  answer.catch(() => {});
  throw new WasiError("IO", "A file server answered later: one that serves a guest must answer at once");
}
