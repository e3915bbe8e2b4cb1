import { prepareHome, takeHome } from "../../node/home/mod.ts";
import { homeOf } from "../home.ts";
import type { Where } from "../reach.ts";

/**
 * Acts on the home that the options name: through its node if one runs, else directly while holding its lock. Creates a
 * missing home.
 */
export async function withHome<T>(
  where: Where,
  byNode: () => Promise<T>,
  byItself: (home: string) => Promise<T> | T,
): Promise<T> {
  if (where.addr !== undefined) return await byNode();
  const home = homeOf(where.home);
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
