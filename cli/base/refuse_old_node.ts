import type { Tree } from "../../9p/mod.ts";
import { isTooOld, PREVIOUS_VERSION } from "../../lib/previous_release.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { Exit } from "./exit.ts";
import { visible } from "./output.ts";

/**
 * Throws if the tree is the root of a node that is older than the previous release. Such a node ignores options that it does
 * not know, and leaves problems out of its reports, so a command could succeed without having done its job.
 */
export async function refuseOldNode(tree: Tree, signal?: AbortSignal): Promise<void> {
  // A user who may not read the status cannot give the node orders either.
  const text = await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/status.json", undefined, signal));
  const { version, home = "this address" } = JSON.parse(text ?? "{}");
  if (typeof version !== "string" || !isTooOld(version)) return;
  throw new Exit(
    "failed",
    visible(
      `The node at ${home} runs Lux9 ${version}, and this command needs ${PREVIOUS_VERSION} or later. ` +
        "Install the new version over it, and restart it with lux9 down && lux9 up --detach. It keeps all its data",
    ),
  );
}
