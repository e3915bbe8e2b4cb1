import { storesEverything } from "../../../../lib/contents/mod.ts";
import { NineError } from "../../../../os/mod.ts";
import { admit } from "../conversation.ts";
import { mergeState } from "./merge_state.ts";
import { mayHaveForked, unmergedAt } from "./rollback.ts";
import { type Outcome, runSession } from "../session.ts";
import { Damaged, type OpenVault } from "../../objects/mod.ts";
import type { UpdateState } from "./update_state.ts";

/** After a longer exchange, the state with which it began gets a restore point of its own. */
const LONG_EXCHANGE_MS = 10_000;
const SESSIONS_MAX = 6;

/** Returns whether the vault's log now has all of the replica's records, or needs none of them. */
export async function exchangeRecords(
  state: UpdateState,
  vault: OpenVault,
  peer: string | undefined,
): Promise<boolean> {
  const { job, host } = state;
  for (const key of state.mayWrite ? vault.head.writers : []) {
    if (key === job.volume.key || state.memory.admitted.includes(key)) continue;
    await admit(host.replica, key);
    await state.remember({ admitted: [...state.memory.admitted, key] });
  }
  // A tree that still lacks the changes of other writers was never the vault's state.
  const isOwnHead = vault.head.lineage.some(([key, serial]) =>
    key === state.keys[0] && serial === vault.head.serial
  );
  const start = { seq: job.volume.seq, timeMs: host.nowMs() };
  const unmerged = unmergedAt(vault.head, state.memory, state.keys[0]);
  let isMerged = false;
  const merge = async () => {
    isMerged = true;
    await mergeState(
      vault,
      host.replica,
      `${job.work}/merge`,
      storesEverything(job.volume),
      unmerged,
    ).catch(
      (thrown) => {
        if (!(thrown instanceof Damaged)) throw thrown;
      },
    );
  };
  if (state.memory.unmerged && await mayHaveForked(host.replica, vault.head, unmerged)) await merge();
  let refusal: string | undefined;
  for (let sessions = 0; sessions < SESSIONS_MAX; sessions++) {
    const outcome = await runSession(vault, vault.head, host.replica, {
      stores: state.mayWrite,
      peer,
      ...(state.isCache || job.volume.isThin) && { pass: host.pass },
    })
      .catch((thrown): Outcome => {
        // The checkpoint may still have the changes of a damaged bundle.
        if (thrown instanceof Damaged) return { kind: "apart" };
        throw thrown;
      });
    if (outcome.kind === "done") {
      const archiver = state.archiver;
      await archiver?.record({
        earlier: isOwnHead && host.nowMs() - start.timeMs > LONG_EXCHANGE_MS ? start : undefined,
      });
      if (outcome.changes || archiver?.isChanged) await (archiver ?? vault).commit(outcome.changes ?? {});
      else await archiver?.remember();
      if (outcome.refusal === undefined) return true;
      // A record may have come before the one that admits its author.
      if (outcome.refusal === refusal) break;
      refusal = outcome.refusal;
    } else if (outcome.kind === "behind" || outcome.kind === "apart" && isMerged) return false;
    else if (outcome.kind === "apart") await merge();
  }
  throw new NineError(
    "EIO",
    `The volume does not take the vault's changes: ${refusal ?? "it keeps changing its author"}`,
  );
}
