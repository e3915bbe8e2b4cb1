/** A lock does not wait for volumes, so its new holder is told when it may not see the last holder's changes. */
import type { MeshStatus } from "../../services/mesh/mod.ts";
import { ignoreErrno, reasonOf } from "../../os/mod.ts";
import { visible, warn } from "../output.ts";
import { type ConnectOptions, connectToNode } from "../connect.ts";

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
          `${stale}, and a lock does not wait for them. lux9 mesh status says why; between connected copies, lux9 status --wait waits`,
        ),
      );
    }
  } catch (thrown) {
    warn(`It is unknown whether the volumes have the last holder's changes: ${reasonOf(thrown)}`);
  }
}

/** One sentence for each shared volume that may lack changes of another node. */
export function staleVolumes(
  { volumes }: Pick<MeshStatus, "volumes">,
  lastHolder: string | undefined,
): string[] {
  return volumes.flatMap(({ name, here }) => {
    if (here === undefined) return [];
    if (here.isPaused || here.state === "arriving") {
      return [`The volume ${name} is ${here.isPaused ? "paused" : "arriving"} and may lack changes`];
    }
    const ahead = here.copies.filter(({ node, state, behind = 0, unsent, isPaused, wasComplete }) => {
      if (lastHolder !== undefined && node !== lastHolder) return false;
      if (behind < 0 || unsent?.files || isPaused || here.gaps?.some((gap) => gap.node === node)) return true;
      // A laptop that left in good order must not make cron mail a warning at every run.
      if (state === "away") return node === lastHolder || !wasComplete;
      return state === "failed" || state === "unchecked";
    });
    if (ahead.length === 0) return [];
    return [`The volume ${name} may lack changes of ${ahead.map(({ node }) => node).join(", ")}`];
  });
}
