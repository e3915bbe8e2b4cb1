import { Errno, NineError } from "../os/mod.ts";
import { visible } from "./output.ts";

/** Runs an action, and adds the path to its error: a server's reply does not name it. */
export async function onPath<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (thrown) {
    if (!(thrown instanceof NineError)) throw thrown;
    // A receive-only copy, a snapshot and a computed file all answer so.
    const hint = thrown.errno === Errno.EROFS ? ": lux9 why PATH tells the reason" : "";
    throw new NineError(thrown.errno, `${visible(path)}: ${thrown.message}${hint}`);
  }
}
