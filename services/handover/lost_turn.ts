import { Serial } from "../../lib/async/serial.ts";
import { has } from "./arrival.ts";
import { changedPaths } from "./changed_paths.ts";
import { type Host, replicasOf, storeOf } from "./host.ts";
import type { KeptTurn } from "./kept_turns.ts";
import { lateFiles, type LostRecords, partAfter } from "./late_files.ts";
import { reportLateFiles } from "./late_report.ts";
import { type Change, lastRecordOf } from "./note.ts";
import { readNote, reportPath } from "./note_files.ts";
import { ownChanges } from "./own_changes.ts";

/** By share and author: the number of a record. */
type Counts = Map<string, number>;

/** Records that no later holder is known to have seen. */
interface Unseen extends LostRecords {
  readonly share: string;
  /** The paths in folders that another program was writing both before the command and after it. */
  readonly busy: readonly string[];
  /** The later holders' records up to these have been compared with them. */
  readonly compared: Counts;
}

/** The part of a lost turn that outlasts a restart of the node. */
export interface LostState {
  /** If not, the node's next start counts as the command's end. */
  readonly hasEnded: boolean;
  readonly earlier: Counts;
  readonly claimed: Counts;
  readonly unseen: readonly Unseen[];
}

export interface Loss {
  readonly turn: KeptTurn;
  /** The node has restarted since the command began. */
  readonly isRestored: boolean;
  /** The command's changes, if it is known to have ended. */
  readonly finished?: Promise<readonly Change[]> | undefined;
}

/** A command of this node whose lock has ended without its note. Reports the changes with which it may have undone later work. */
export class LostTurn {
  readonly #serial = new Serial();
  readonly #loss: Loss;
  #unseen: Unseen[];
  /** Their report is not final yet, so a restart could lose it. */
  readonly #reporting = new Set<Unseen>();
  /** The records up to these are not of later holders. */
  readonly #earlier: Counts;
  /** This node's records up to these have been collected, or belong to later commands. */
  readonly #claimed: Counts;
  #ending: Promise<void> | undefined;
  #hasEnded = false;

  /** `onState` is called after each step, with undefined if a restart would leave nothing to do. */
  constructor(
    readonly host: Host,
    loss: Loss,
    readonly signal: AbortSignal,
    readonly onState: (state: LostState | undefined) => void,
  ) {
    const { turn: { note, lost }, finished } = this.#loss = loss;
    this.#unseen = [...lost?.unseen ?? []];
    this.#earlier = new Map(lost?.earlier);
    this.#claimed = new Map(lost?.claimed);
    raise(this.#earlier, note.changes);
    // These records were handed over, such as those of later commands before a restart.
    raise(this.#claimed, readNote(host.agreed.ledger, this.lease)?.changes ?? []);
    if (lost) {
      this.#hasEnded = lost.hasEnded;
      this.#ending = lost.hasEnded ? Promise.resolve() : this.end();
      return;
    }
    // A killed command never tells of its end, so its changes so far count already.
    const collecting = this.#run(async () => {
      await this.#collect(await finished);
      for (const { changes, compared } of this.#unseen) {
        raise(this.#earlier, changes);
        raise(compared, changes);
      }
      this.#hasEnded = finished !== undefined;
    });
    if (finished) this.#ending = collecting;
  }

  get lease(): string {
    return this.#loss.turn.name;
  }

  /** Nothing is left to report. */
  get isOver(): boolean {
    return this.#hasEnded && this.#unseen.length === 0;
  }

  /** The command has ended, and may have written since the lock was lost. */
  end(): Promise<void> {
    return this.#ending ??= this.#run(async () => {
      await this.#collect(undefined);
      this.#hasEnded = true;
      await this.#compare();
    });
  }

  /** Takes the changes of a later command on this node. */
  exclude(changes: readonly Change[]): void {
    // The two commands have overlapped, and nothing tells their writes apart.
    if (this.#ending === undefined) raise(this.#claimed, changes);
  }

  /** Compares with the later holders' changes. False if some of those have not arrived yet. */
  async check(): Promise<boolean> {
    return await this.#run(() => this.#compare()) ?? true;
  }

  #run<T>(step: () => Promise<T>): Promise<T | undefined> {
    return this.#serial.run(async () => {
      const result = await step();
      this.#tellState();
      return result;
    }).catch((thrown) => {
      if (!this.signal.aborted) this.host.onError(`/agreed/${reportPath(this.lease)}`, thrown);
      return undefined;
    });
  }

  #tellState(): void {
    // A step that the node's stop has cut short may have missed changes.
    if (this.signal.aborted) return;
    const hasEnded = this.#hasEnded || this.#loss.isRestored;
    const unseen = [...this.#unseen, ...this.#reporting];
    const state = { hasEnded, earlier: this.#earlier, claimed: this.#claimed, unseen };
    this.onState(hasEnded && unseen.length === 0 ? undefined : state);
  }

  async #collect(known: readonly Change[] | undefined): Promise<void> {
    const { host } = this;
    const { note, baseline } = this.#loss.turn;
    const all = known ?? (await ownChanges(host, note, baseline, this.signal)).changes;
    const fresh = after(this.#claimed, all);
    raise(this.#claimed, fresh);
    for (const replica of replicasOf(host)) {
      const { share, volume } = replica;
      const changes = fresh.filter((one) => one.share === share);
      const store = changes.length > 0 && await storeOf(host, replica);
      if (!store) continue;
      const pending = await host.folders.pendingPaths(volume);
      const busy = [...baseline.replicas.get(share)?.pending ?? []].flatMap(([folder, paths]) => [
        ...new Set(paths).intersection(new Set(pending?.get(folder))),
      ]);
      const paths = await changedPaths(store, changes, () => 0);
      this.#unseen.push({ share, changes, paths, busy, compared: new Map(this.#earlier) });
    }
  }

  async #compare(): Promise<boolean> {
    const { host, lease } = this;
    const note = this.#unseen.length > 0 && readNote(host.agreed.ledger, lease);
    if (!note) return true;
    let isComplete = true;
    for (const unseen of [...this.#unseen]) {
      const { share, busy, compared } = unseen;
      const later = after(compared, note.changes.filter((one) => one.share === share));
      const replica = later.length > 0 && replicasOf(host).find((one) => one.share === share);
      if (!replica) continue;
      const store = await storeOf(host, replica);
      if (!store || !later.every((change) => has(store, change))) {
        isComplete = false;
        continue;
      }
      const files = (await lateFiles(store, unseen, later, note.files))
        ?.filter((path) => !busy.some((one) => path.endsWith(`/${one}`)));
      raise(compared, later);
      // The next holder may lack these records too, and change their files.
      if (files?.length === 0) continue;
      if (files) {
        void reportLateFiles(host, lease, share, store, files)
          .then(() => this.#run(() => Promise.resolve(this.#reporting.delete(unseen))));
        this.#reporting.add(unseen);
      }
      this.#unseen = this.#unseen.filter((one) => one !== unseen);
    }
    return isComplete;
  }
}

function after(counts: Counts, changes: readonly Change[]): Change[] {
  return changes.flatMap((change) => partAfter(change, counts.get(keyOf(change)) ?? 0));
}

function raise(counts: Counts, changes: readonly Change[]): void {
  for (const change of changes) {
    counts.set(keyOf(change), Math.max(counts.get(keyOf(change)) ?? 0, lastRecordOf(change)));
  }
}

function keyOf({ share, author }: Change): string {
  return `${share} ${author}`;
}
