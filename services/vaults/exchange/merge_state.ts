import { NineError } from "../../../os/mod.ts";
import { copyKey } from "../../../state/record/mod.ts";
import type { Told, Wish } from "../../../state/worker/mod.ts";
import { admit, Conversation, type Replica, replicaOf } from "./conversation.ts";
import { materialize, removeReplica } from "./materialize.ts";
import type { OpenVault } from "../objects/mod.ts";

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
  for (let steps = 1;; steps++) {
    let failure: unknown;
    try {
      return void await carry([replica, stored], [{ do: "rejoin" }, { do: "state" }]);
    } catch (thrown) {
      failure = thrown;
    }
    // A merge of states refuses a fork, which a session resolves.
    const [own, other] = await carry([replica, stored], [{ do: "sync" }, { do: "sync" }]);
    const isAgain = (told: Told | undefined) => told !== undefined && "next" in told && told.next === "again";
    if (steps >= STEPS_MAX || !isAgain(own) && !isAgain(other)) throw failure;
    if (!isAgain(other)) continue;
    // The temporary replica has signed the vault's branch anew, so its key must count.
    await admit(replica, copyKey(store.index.meta("secret") as Uint8Array).publicKey.toHex());
  }
}

/** Passes messages between two replicas until both have ended, and returns their reports. */
async function carry(
  replicas: readonly Replica[],
  wishes: readonly Partial<Wish>[],
): Promise<(Told | undefined)[]> {
  using one = await Conversation.begin(replicas[0], wishes[0]);
  using other = await Conversation.begin(replicas[1], wishes[1]);
  const pass = async (from: Conversation, to: Conversation) => {
    for (let message = await from.receive(); message; message = await from.receive()) await to.send(message);
  };
  await Promise.all([pass(one, other), pass(other, one)]);
  if (one.told === undefined || "progress" in one.told) {
    throw new NineError("EIO", "The volume ended the exchange early");
  }
  return [one.told, other.told];
}
