/** What the tests of updates ask of real nodes. */
import { Tree } from "../../9p/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { processClaim } from "../../node/users/mod.ts";
import type { UpdateStatus } from "../../services/update/roll/mod.ts";
import { until } from "../support/slowness.ts";

export function dial(home: string): Promise<Tree> {
  return Tree.dial(
    { net: "unix", path: socketOf(home) },
    { ...processClaim(), signal: AbortSignal.timeout(2000) },
  );
}

/** Waits for a status of which something holds, through restarts and hangs of the node. */
export async function statusWhen(
  home: string,
  what: string,
  holds: (status: UpdateStatus) => unknown,
  ms = 60_000,
): Promise<UpdateStatus> {
  let status: UpdateStatus | undefined;
  await until(what, async () => {
    await new Promise((wake) => setTimeout(wake, 200));
    try {
      await using tree = await dial(home);
      status = JSON.parse(await tree.readText("/update.json"));
    } catch {
      return false;
    }
    return !!holds(status!);
  }, ms).catch((thrown) => {
    throw new Error(`${thrown.message}: ${JSON.stringify(status)}`);
  });
  return status!;
}
