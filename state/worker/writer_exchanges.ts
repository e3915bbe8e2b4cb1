import { NineError, SpecificError } from "../../os/mod.ts";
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
import type { VolumeWriter } from "./volume_writer.ts";
import {
  needsState,
  recoverBeforeMerge,
  recoverBeforeVaultMerge,
  recoveryAfter,
  showsRollback,
} from "./fork_recovery.ts";

export interface WriterExchangesOptions {
  /** The current VolumeWriter. It is replaced after a failure. */
  writer(): VolumeWriter;
  folder(): string;
  /** Runs every job that changes the volume, or that must include all local changes. */
  readonly exclusiveWork: ExclusiveWork;
  post(message: FromWorker): void;
}

/** Connects a volume's exchanges with other replicas to its VolumeWriter. */
export function writerExchanges(
  { writer, folder, exclusiveWork, post }: WriterExchangesOptions,
): ExchangeSessions {
  /** Runs `act`, then captures this replica's state at a moment when it includes all local changes. */
  const stateAfter = (act: (writer: VolumeWriter) => void) =>
    exclusiveWork.run((current) => {
      act(current);
      return new StateSource(folder(), (id) => writer().copy.demandStore.chunk(id));
    });

  /** The key of the last peer that had records which this replica wrote and lost. */
  let witness: Uint8Array | undefined;

  /** Recovers from a fork or from lost records, by giving one of the two replicas a new author. */
  const putRight = (ending: Ending, self: Author, id: number, peer: Session["peer"]) => {
    const hasLostRecords = ending.kind === "fork" && ending.whose === "mine" ||
      ending.kind === "gone" && (peer?.vector.get(self)?.number ?? 0) > writer().numberOf(self);
    if (hasLostRecords) witness = peer?.key;
    if (needsState(writer(), ending)) return Promise.resolve<Next>("rejoin");
    if (showsRollback(ending)) writer().copy.noteRollback();
    if (recoveryAfter(writer(), ending, self) === undefined) return Promise.resolve(undefined);
    return exclusiveWork.run((writer, last, held): Next => {
      // Another exchange may have done the recovery already.
      const act = recoveryAfter(writer, ending, self);
      if (act) {
        act(last, held);
        // The other exchanges' view of this replica is now stale.
        exchanges.end(id);
      } else writer.makeDurable();
      return "again";
    }, { merges: true });
  };

  const evict = async (seq: number) => {
    // A thin volume stores little, and needs its lists to read from its folders.
    if (writer().thin.isOn) return;
    let began: { readonly writer: VolumeWriter; readonly step: () => boolean } | undefined;
    const step = (writer: VolumeWriter) => {
      if (began?.writer !== writer) began = { writer, step: writer.evictor.evicting(seq) };
      return began.step();
    };
    while (await exclusiveWork.run(step));
  };

  const exchanges = new ExchangeSessions({
    store: (options) => writer().copy.store(options),
    demandStore: {
      lackingOf: (demand) => writer().copy.demandStore.lackingOf(demand),
      chunk: (id) => writer().copy.demandStore.chunk(id),
      matches: (id, bytes) => writer().copy.demandStore.matches!(id, bytes),
      putChunk: (id, bytes) => writer().copy.demandStore.putChunk(id, bytes),
    },
    conflicts: (all) => all ? writer().conflicts.withNamed() : writer().conflicts.all(),
    countMerged: () => writer().copy.merged.count,
    mergedSince: (count) => writer().copy.mergedSince(count),
    clone: (key) => stateAfter((writer) => writer.copy.letIn(key)),
    admitRestored: (key) => exclusiveWork.run((writer) => writer.copy.admitRestored(key)),
    state: () =>
      stateAfter((writer) => {
        writer.makeDurable();
        writer.share();
      }),
    rejoin: (vault) => writer().copy.rejoin(folder(), vault),
    async merge(state, absent, id, vault) {
      const step = await exclusiveWork.run((writer, last, held) => {
        const step = vault
          ? recoverBeforeVaultMerge(writer, state, vault, last, held)
          : recoverBeforeMerge(writer, state, witness, last, held);
        if (step === "merge") writer.copy.merge(state, absent, last, held);
        // The other exchanges' view of this replica is now stale.
        exchanges.end(id);
        return step;
      }, { merges: true });
      // Thrown here, since a job that throws costs the volume its VolumeWriter.
      if (step === "refuse") {
        if (vault) throw new SpecificError("EIO", UNMERGEABLE_ROLLBACK, "unmergeable-rollback");
        throw new NineError("EIO", UNMERGEABLE_FORK);
      }
      if (step === "fetch again") {
        throw new NineError(
          "EAGAIN",
          "A copy was rolled back and its later changes have got a new identity: the next sync catches up",
        );
      }
    },
    // The job itself only syncs: running it settles all files, and reports the resulting changes.
    settle: () => exclusiveWork.run((writer) => writer.makeDurable()),
    take: (records, absent, replays) =>
      exclusiveWork.run(
        (writer, last, held) =>
          writer.copy[replays ? "replay" : "receive"]({ records, chunks: [], absent }, last, held),
        { merges: true },
      ),
    evict,
    putRight,
    post,
  });
  return exchanges;
}
