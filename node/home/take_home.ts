import { socketOf } from "./folder.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { NineError } from "../../os/mod.ts";
import { holderText, type HomeLock, isHeldElsewhere, lockHome } from "./lock.ts";

/** The home's holder: nobody, so the caller now has the lock; a node; or another command, such as a sync without a node. */
export type Taken =
  | { readonly by: "nobody"; readonly lock: HomeLock }
  | { readonly by: "node"; readonly busy: NineError }
  | { readonly by: "command"; readonly busy: NineError };

/** Locks a home unless it is in use. Then `busy` is an error that names the holder. */
export async function takeHome(
  home: string,
  advice = "choose another data directory with --home DIR",
): Promise<Taken> {
  const lock = lockHome(home, advice);
  if (lock !== undefined) return { by: "nobody", lock };
  const holder = holderText(home);
  if (await answers(home)) {
    const text =
      `Another node${holder} uses the data directory ${home}: stop it with lux9 down --home ${
        shellWord(home)
      }, ` +
      "or choose another data directory with --home DIR";
    return { by: "node", busy: new NineError("EBUSY", text) };
  }
  const text = isHeldElsewhere(home)
    ? `Lux9 on another machine or in another container uses ${home}, as happens with a shared home folder. ` +
      "Each node needs a data directory of its own: choose one with --home DIR"
    : `Another lux9 command${holder} uses ${home}: try again when it has finished`;
  return { by: "command", busy: new NineError("EBUSY", text) };
}

/** Whether a node takes connections there. */
async function answers(home: string): Promise<boolean> {
  try {
    (await Deno.connect({ transport: "unix", path: socketOf(home) })).close();
    return true;
  } catch {
    return false;
  }
}
