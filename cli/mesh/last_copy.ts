import { Errno, errnoOf, type Tree } from "../../9p/mod.ts";
import { Exit } from "../base/exit.ts";
import { visible, warn } from "../base/output.ts";
import { meshStatusOf, orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { amountText, shortfalls } from "./volume_row.ts";
import type { VolumeStatus } from "../../services/mesh/mod.ts";

/** Sends a command that removes the local contents of a shared volume. Exit code 2 if they may be the last copy. */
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
      ...here?.evictsTo === "vault"
        ? ["its vault would be the only copy, and may lack the latest changes"]
        : [],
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

/** Warns of contents that a detached copy lacks and can no longer fetch. `shared` is its status before detaching. */
export function warnOfMissing(shared: VolumeStatus | undefined, remedy: string): void {
  const { name, missing, evictsTo, isThin } = shared?.here ?? {};
  if (isThin) {
    warn(
      "Its folder is thin, so a file above 1 MiB that you overwrite or delete now keeps its older version only in a vault",
    );
  }
  if (evictsTo === "vault") {
    return warn(
      `It has a cache limit, so its vault may now have the only copy of contents: lux9 vault add ${name} DIR makes a backup`,
    );
  }
  if (evictsTo === "copy") {
    warn("It has a cache limit and no vault, so writers will wait once its cache is full");
    remedy = `lux9 volume cache ${name} none, then ${remedy}`;
  }
  if (!missing?.files) return;
  warn(
    `The contents of ${amountText(missing)} are not here, and cannot be read any more. ` +
      `To fetch them: ${remedy}`,
  );
}
