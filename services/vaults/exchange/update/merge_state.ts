import { errorKindOf, NineError } from "../../../../os/mod.ts";
import { copyKey } from "../../../../state/record/mod.ts";
import type { ExchangeEvent, ExchangeRequest } from "../../../../state/worker/mod.ts";
import { admit, Conversation, type Replica, replicaOf } from "../conversation.ts";
import { materialize, removeReplica } from "../materialize.ts";
import type { OpenVault } from "../../objects/mod.ts";
import { ownChain, type Unmerged } from "./rollback.ts";

/** The most forks that one merge resolves. */
const STEPS_MAX = 6;

/**
 * Gives a replica all that the vault has, where the log cannot: the replica was away for too long, or the two have forked.
 * The vault becomes a temporary replica in `scratch`, which the usual recovery between replicas then handles.
 */
export async function mergeState(
  vault: OpenVault,
  replica: Replica,
  scratch: string,
  isWhole: boolean,
  { confirmed, isRolledBack }: Unmerged,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  stack.defer(() => removeReplica(scratch));
  await removeReplica(scratch);
  // It only lends its last state to the merge, so it needs no history.
  const { store } = await materialize(vault, scratch, {
    contents: isWhole ? "whole" : "on-demand",
    isReader: true,
    replays: false,
  });
  stack.defer(() => store.close());
  const stored = replicaOf(store);
  let yieldsFork = false;
  for (let steps = 1;; steps++) {
    const { author } = await ownChain(replica);
    const last = new Map(confirmed).get(author);
    const facts = { confirmed: last?.number ?? 0, hash: last?.hash, isRolledBack, yieldsFork };
    let failure: unknown;
    try {
      await carry([replica, stored], [{ do: "rejoin", vault: facts }, { do: "state" }]);
      return;
    } catch (thrown) {
      failure = thrown;
    }
    if (steps >= STEPS_MAX || errorKindOf(failure) === "unmergeable-rollback") throw failure;
    // A replica that has yielded its branch needs the state again.
    if ((await ownChain(replica)).author !== author) continue;
    // A merge of states refuses a fork, which a session resolves.
    const [own, other] = await carry([replica, stored], [{ do: "sync" }, { do: "sync" }]);
    const isAgain = (event: ExchangeEvent | undefined) =>
      event !== undefined && "next" in event && event.next === "again";
    if (!isAgain(own) && !isAgain(other)) {
      const isFork = own !== undefined && "ended" in own && own.ended?.kind === "fork";
      if (yieldsFork || !isFork) throw failure;
      // The records at which the fork begins are pruned.
      yieldsFork = true;
    }
    if (!isAgain(other)) continue;
    // The temporary replica has signed the vault's branch anew, so its key must count.
    await admit(replica, copyKey(store.index.meta("secret") as Uint8Array).publicKey.toHex());
  }
}

/** Passes messages between two replicas until both have ended, and returns their reports. */
async function carry(
  replicas: readonly Replica[],
  requests: readonly Partial<ExchangeRequest>[],
): Promise<(ExchangeEvent | undefined)[]> {
  using one = await Conversation.begin(replicas[0], requests[0]);
  using other = await Conversation.begin(replicas[1], requests[1]);
  const pass = async (from: Conversation, to: Conversation) => {
    for (let message = await from.receive(); message; message = await from.receive()) await to.send(message);
  };
  await Promise.all([pass(one, other), pass(other, one)]);
  if (one.told === undefined || "progress" in one.told) {
    throw new NineError("EIO", "The volume ended the exchange early");
  }
  return [one.told, other.told];
}
