import { Errno, errnoOf, type Tree } from "../../9p/mod.ts";
import type { VolumeStatus } from "../../node/mod.ts";
import { Exit } from "../exit.ts";
import { visible, warn } from "../output.ts";
import { meshStatusOf, orderMesh } from "./order_mesh.ts";
import { amountText, shortfalls } from "./volume_row.ts";

/** Orders something that removes the contents of a shared volume here, unless they may be the last ones. Exit code 2 then. */
export async function orderIfKept(
  tree: Tree,
  volume: string,
  words: readonly string[],
  effect: string,
): Promise<void> {
  try {
    await orderMesh(tree, [...words, "if-kept"]);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EBUSY) throw thrown;
    const { here } = (await meshStatusOf(tree)).volumes.find(({ name }) => name === volume) ?? {};
    const reasons = [
      ...here?.state === "whole" && !here.isEqual ? shortfalls(here) : [],
      ...here?.hasLocalFiles ? ["local folders are on this node only"] : [],
    ];
    const why = reasons.length === 0 ? "" : `: ${reasons.join(", ")}`;
    throw new Exit(
      "usage",
      visible(
        `No other node is known to have all changes and contents of ${volume}${why}. ` +
          `These may be the last contents, and ${effect}: pass --yes`,
      ),
    );
  }
}

/** For a copy that is on its own from now on, and so fetches nothing. `shared` is its status from before. */
export function warnOfMissing(shared: VolumeStatus | undefined, remedy: string): void {
  const missing = shared?.here?.missing;
  if (!missing?.files) return;
  warn(
    `The contents of ${amountText(missing)} are not here, and cannot be read any more. ` +
      `To fetch them: ${remedy}`,
  );
}
