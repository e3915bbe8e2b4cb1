import { NineError } from "../../os/mod.ts";
import type { Ending, Session } from "../sync/mod.ts";
import type { Author } from "../tree/mod.ts";
import type { FromWorker } from "../volume/mod.ts";
import {
  ExchangeSessions,
  type Next,
  StateSource,
  UNMERGEABLE_FORK,
  UNMERGEABLE_ROLLBACK,
} from "../copies/mod.ts";
import type { ExclusiveWork } from "./exclusive_work.ts";
import type { Keeper } from "./keeper.ts";
import {
  needsState,
  recoverBeforeMerge,
  recoverBeforeVaultMerge,
  recoveryAfter,
  showsRollback,
} from "./fork_recovery.ts";

export interface KeeperExchangesOptions {
  /** The current Keeper. It is replaced after a failure. */
  keeper(): Keeper;
  folder(): string;
  /** Runs every job that changes the volume, or that must include all local changes. */
  readonly exclusiveWork: ExclusiveWork;
  post(message: FromWorker): void;
}

/** Connects a volume's exchanges with other replicas to its Keeper. */
export function keeperExchanges(
  { keeper, folder, exclusiveWork, post }: KeeperExchangesOptions,
): ExchangeSessions {
  /** Runs `act`, then captures this replica's state at a moment when it includes all local changes. */
  const stateAfter = (act: (keeper: Keeper) => void) =>
    exclusiveWork.run((current) => {
      act(current);
      return new StateSource(folder(), (id) => keeper().copy.demandStore.chunk(id));
    });

  /** The key of the last peer that had records which this replica wrote and lost. */
  let witness: Uint8Array | undefined;

  /** Recovers from a fork or from lost records, by giving one of the two replicas a new author. */
  const putRight = (ending: Ending, self: Author, id: number, peer: Session["peer"]) => {
    const hasLostRecords = ending.kind === "fork" && ending.whose === "mine" ||
      ending.kind === "gone" && (peer?.vector.get(self)?.number ?? 0) > keeper().numberOf(self);
    if (hasLostRecords) witness = peer?.key;
    if (needsState(keeper(), ending)) return Promise.resolve<Next>("rejoin");
    if (showsRollback(ending)) keeper().copy.noteRollback();
    if (recoveryAfter(keeper(), ending, self) === undefined) return Promise.resolve(undefined);
    return exclusiveWork.run((keeper, last, held): Next => {
      // Another exchange may have done the recovery already.
      const act = recoveryAfter(keeper, ending, self);
      if (act) {
        act(last, held);
        // The other exchanges' view of this replica is now stale.
        exchanges.end(id);
      } else keeper.makeDurable();
      return "again";
    }, { merges: true });
  };

  const evict = async (seq: number) => {
    // A thin volume stores little, and needs its lists to read from its folders.
    if (keeper().thin.isOn) return;
    let began: { readonly keeper: Keeper; readonly step: () => boolean } | undefined;
    const step = (keeper: Keeper) => {
      if (began?.keeper !== keeper) began = { keeper, step: keeper.evictor.evicting(seq) };
      return began.step();
    };
    while (await exclusiveWork.run(step));
  };

  const exchanges = new ExchangeSessions({
    store: (options) => keeper().copy.store(options),
    demandStore: {
      lackingOf: (demand) => keeper().copy.demandStore.lackingOf(demand),
      chunk: (id) => keeper().copy.demandStore.chunk(id),
      matches: (id, bytes) => keeper().copy.demandStore.matches!(id, bytes),
      putChunk: (id, bytes) => keeper().copy.demandStore.putChunk(id, bytes),
    },
    conflicts: (all) => all ? keeper().conflicts.withNamed() : keeper().conflicts.all(),
    countMerged: () => keeper().copy.merged.count,
    mergedSince: (count) => keeper().copy.mergedSince(count),
    clone: (key) => stateAfter((keeper) => keeper.copy.letIn(key)),
    state: () =>
      stateAfter((keeper) => {
        keeper.makeDurable();
        keeper.share();
      }),
    rejoin: (vault) => keeper().copy.rejoin(folder(), vault),
    async merge(state, absent, id, vault) {
      const step = await exclusiveWork.run((keeper, last, held) => {
        const step = vault
          ? recoverBeforeVaultMerge(keeper, state, vault, last, held)
          : recoverBeforeMerge(keeper, state, witness, last, held);
        if (step === "merge") keeper.copy.merge(state, absent, last, held);
        // The other exchanges' view of this replica is now stale.
        exchanges.end(id);
        return step;
      }, { merges: true });
      // Thrown here, since a job that throws costs the volume its Keeper.
      if (step === "refuse") throw new NineError("EIO", vault ? UNMERGEABLE_ROLLBACK : UNMERGEABLE_FORK);
      if (step === "fetch again") {
        throw new NineError(
          "EAGAIN",
          "A copy was rolled back and its later changes have got a new identity: the next sync catches up",
        );
      }
    },
    // The job itself only syncs: running it settles all files, and reports the resulting changes.
    settle: () => exclusiveWork.run((keeper) => keeper.makeDurable()),
    take: (records, absent, replays) =>
      exclusiveWork.run(
        (keeper, last, held) =>
          keeper.copy[replays ? "replay" : "receive"]({ records, chunks: [], absent }, last, held),
        { merges: true },
      ),
    evict,
    putRight,
    post,
  });
  return exchanges;
}
