import { Errno, errnoOf } from "../../9p/mod.ts";

/** A check for `assert.rejects` and `assert.throws` that the error has this errno. */
export function errno(name: keyof typeof Errno): (thrown: unknown) => boolean {
  return (thrown) => errnoOf(thrown) === Errno[name];
}
