import { NineError } from "../os/mod.ts";
import { visible } from "./output.ts";

/** Runs an action, and adds the path to its error: a server's reply does not name it. */
export async function onPath<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (thrown) {
    if (thrown instanceof NineError) throw new NineError(thrown.errno, `${visible(path)}: ${thrown.message}`);
    throw thrown;
  }
}
