import { prepareHome, takeHome } from "../../node/home/mod.ts";
import { homeOf } from "../base/home.ts";
import type { ConnectOptions } from "../base/connect.ts";

/**
 * Acts on the home that the options name: through its node if one runs, else directly while holding its lock. Creates a
 * missing home.
 */
export async function withHome<T>(
  options: ConnectOptions,
  byNode: () => Promise<T>,
  byItself: (home: string) => Promise<T> | T,
): Promise<T> {
  if (options.addr !== undefined) return await byNode();
  const home = homeOf(options.home);
  prepareHome(home);
  const taken = await takeHome(home);
  if (taken.by === "command") throw taken.busy;
  if (taken.by === "node") return await byNode();
  try {
    return await byItself(home);
  } finally {
    taken.lock.release();
  }
}
