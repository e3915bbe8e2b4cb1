/** A lock does not wait for volumes, so its new holder is told when it may not see the last holder's changes. */
import { staleVolumes } from "../../services/overview/mod.ts";
import { ignoreErrno, reasonOf } from "../../os/mod.ts";
import { visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";

/** Never fails, since the command has begun. `lastHolder` is known only if this process had to wait. */
export async function warnOfStaleVolumes(
  options: ConnectOptions,
  lastHolder: string | undefined,
): Promise<void> {
  try {
    await using tree = await connectToNode(options);
    // A node without a mesh has no such file, and other users than the owner may not read it.
    const text = await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/mesh/status.json"));
    for (const stale of text === undefined ? [] : staleVolumes(JSON.parse(text), lastHolder)) {
      warn(
        visible(
          `${stale}, and a lock does not wait for them. lux9 mesh status says why; between connected replicas, lux9 status --wait waits`,
        ),
      );
    }
  } catch (thrown) {
    warn(`It is unknown whether the volumes have the last holder's changes: ${reasonOf(thrown)}`);
  }
}
