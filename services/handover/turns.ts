import { within } from "../../lib/async/pause.ts";
import type { Held, Waited } from "../../mesh/consensus/agreed/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { handedStates } from "./handed_files.ts";
import { undoneChange } from "./undone_change.ts";
import { Arrival, Stalled } from "./arrival.ts";
import { type Baseline, baselineOf, ownChanges } from "./own_changes.ts";
import { type Host, meshOf } from "./host.ts";
import { type KeptTurn, KeptTurns } from "./kept_turns.ts";
import { LostTurns } from "./lost_turns.ts";
import { type Additions, type Change, nextNote, type Note, noteFound } from "./note.ts";
import { noteChanges, notePath, readNote } from "./note_files.ts";

/** A request is answered after this time, so that the command can say what it waits for. */
const ANSWER_MS = 1000;
const SHOWN_MAX = 10_000;

/** The time for which a command of this node holds a lock. */
interface Turn extends Held {
  readonly fence: number;
  readonly note: Note;
  /** Aborts the wait for earlier changes. */
  readonly waiting: AbortController;
  /** Undefined if the node has restarted since the command began. */
  arrival?: Arrival;
  arriving?: Promise<Waited>;
  /** Set when the command may start. */
  baseline?: Baseline;
  /** Whether the command has the changes of earlier holders, as it has unless it skips the wait. */
  isInSync?: boolean;
  finishing?: Promise<Waited>;
  /** The command's own changes, once `finishing` is done. */
  changes?: readonly Change[];
  additions?: Additions;
}

/** The locks that are held on this node, from the wait for earlier changes to the note for the next holder. */
export class Turns {
  readonly #host: Host;
  /** By holder. */
  readonly #turns = new Map<string, Turn>();
  /** For each lock, volume and author, the last record that the folders were seen to show. */
  readonly #shown = new Map<string, number>();
  readonly #unsubscribe: () => void;
  readonly #closing = new AbortController();
  readonly #kept: KeptTurns;
  readonly #lost: LostTurns;

  /** Goes on with the turns that are kept in `folder`. */
  constructor(host: Host, folder: string) {
    this.#host = host;
    this.#kept = new KeptTurns(folder, host.onError);
    this.#lost = new LostTurns(host, this.#kept, this.#closing.signal);
    for (const turn of this.#kept.read(host.agreed.member)) {
      if (turn.lost) this.#lost.add({ turn, isRestored: true });
      else this.#turns.set(turn.holder, { ...turn, waiting: new AbortController() });
    }
    this.#unsubscribe = host.agreed.progressed.subscribe(() => this.#followLedger());
    this.#followLedger();
  }

  async begin(held: Held, skips: boolean): Promise<Waited> {
    const turn = this.#turnOf(held);
    if (this.#shown.size > SHOWN_MAX) this.#shown.clear();
    const arrival = turn.arrival ??= new Arrival(
      this.#host,
      held.name,
      turn.note,
      this.#shown,
      turn.waiting.signal,
    );
    const answer = await within(ANSWER_MS, turn.arriving ??= this.#arrive(turn, arrival, skips));
    if (answer?.state === "stalled") turn.arriving = undefined;
    return answer ?? { state: "waiting", waitsFor: arrival.waitsFor, isAway: arrival.isAway() };
  }

  async finish(held: Held): Promise<Waited> {
    const waiting: Waited = { state: "waiting", waitsFor: "the command's changes to reach their volumes" };
    const ending = this.#lost.end(held.holder);
    if (ending && !await within(ANSWER_MS, ending.then(() => true))) return waiting;
    const turn = this.#turnOf(held);
    turn.waiting.abort();
    return await within(ANSWER_MS, turn.finishing ??= this.#finish(turn)) ?? waiting;
  }

  writeNote({ holder }: Held): void {
    const { agreed, onError } = this.#host;
    const turn = this.#turns.get(holder);
    if (turn?.additions === undefined) return;
    const report = (thrown: unknown) => onError(`/agreed/${notePath(turn.name)}`, thrown);
    try {
      const { volumes } = meshOf(this.#host).kept.membership;
      const note = nextNote(turn.note, turn.additions, (share) => volumes.has(share));
      for (const change of noteChanges(agreed.provisional, turn.name, note, Date.now())) {
        agreed.submit(change).then((refusal) => {
          // Another node may have made the folder, or removed an old note, at the same time.
          if (refusal && change.kind === "write") report(new NineError(refusal.code, refusal.reason));
        });
      }
    } catch (thrown) {
      // The lock must be released all the same.
      report(thrown);
    }
    turn.additions = undefined;
  }

  /** See `FolderHost.lockedFiles`. */
  lockedFiles(store: VolumeStore, side: "folder" | "tree", paths: readonly string[]): number {
    const turns = this.#turns.values().filter(({ isInSync }) => isInSync || side === "folder");
    const states = turns.map(({ note }) => handedStates(store, note.files)).toArray();
    const wanted = side === "tree" ? "written" : "cleared";
    return paths.filter((path) => states.some((stateOf) => stateOf(path) === wanted)).length;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#unsubscribe();
    for (const turn of this.#turns.values()) this.#end(turn);
    await this.#kept.close();
  }

  async #arrive(turn: Turn, arrival: Arrival, skips: boolean): Promise<Waited> {
    try {
      const warnings = skips ? [] : await arrival.run(() => this.#lost.check(turn.name));
      const baseline = await baselineOf(this.#host);
      if (this.#turns.has(turn.holder)) await this.#keep(turn, baseline, skips);
      turn.baseline = baseline;
      turn.isInSync = !skips;
      return { state: "done", warnings };
    } catch (thrown) {
      const waitsFor = thrown instanceof Stalled
        ? thrown.message
        : `${arrival.waitsFor}: ${reasonOf(thrown)}`;
      return { state: "stalled", waitsFor };
    }
  }

  /** A command runs only if its late changes could be reported, unless it `skips` the lock's checks. */
  async #keep(turn: Turn, baseline: Baseline, skips: boolean): Promise<void> {
    try {
      await this.#kept.write(this.#asKept(turn, baseline));
    } catch (thrown) {
      if (!skips) throw new Stalled(`a data directory that takes writes, as ${reasonOf(thrown)}`);
      this.#host.onError(`/agreed/${notePath(turn.name)}`, thrown);
    }
  }

  #asKept({ name, holder, fence, note }: Turn, baseline: Baseline): KeptTurn {
    return { member: this.#host.agreed.member, name, holder, fence, note, baseline };
  }

  async #finish(turn: Turn): Promise<Waited> {
    const { fence, note, arrival, baseline } = turn;
    const caughtUp = arrival?.hasCaughtUp ? this.#host.agreed.member : undefined;
    if (arrival && !baseline) {
      turn.additions = { fence, changes: [], files: [], unsent: [], sent: [], caughtUp };
      return { state: "done", warnings: [] };
    }
    const { changes, files, unsent, sent, warnings } = await ownChanges(
      this.#host,
      note,
      baseline,
      this.#closing.signal,
    );
    turn.changes = changes;
    this.#lost.exclude(turn.name, changes);
    turn.additions = {
      fence,
      changes: [...arrival?.late ?? [], ...changes],
      files,
      unsent,
      sent: [...arrival?.sent ?? [], ...sent],
      caughtUp,
    };
    // The changes of a holder that lost the lock can also arrive while the command runs.
    const handed = nextNote(note, turn.additions, () => true);
    const undone = turn.isInSync ? await undoneChange(this.#host, turn.name, handed) : undefined;
    return {
      state: "done",
      warnings,
      hasChanges: changes.length + unsent.length > 0,
      ...undone && { undone },
    };
  }

  #turnOf({ name, holder }: Held): Turn {
    const { agreed } = this.#host;
    if (this.#closing.signal.aborted) throw new NineError("ENOTCONN", "The node is stopping");
    const fence = this.#fenceOf({ name, holder });
    if (fence === undefined) {
      throw new NineError("ESTALE", `The lease of ${name.replace("/", " ")} has run out`);
    }
    return this.#turns.getOrInsertComputed(holder, () => ({
      name,
      holder,
      fence,
      note: noteFound(readNote(agreed.ledger, name), agreed.endedFenceMax(name)),
      waiting: new AbortController(),
    }));
  }

  /** Undefined unless this node holds the lock. */
  #fenceOf({ name, holder }: Held): number | undefined {
    const { ledger, member } = this.#host.agreed;
    const lease = name.startsWith("lock/") ? ledger.get("leases", name) : undefined;
    return lease?.holder === holder && lease.by === member ? lease.fence : undefined;
  }

  /** Ends the turns whose leases are gone, and goes on watching those that left no note. */
  #followLedger(): void {
    for (const turn of this.#turns.values()) {
      if (this.#fenceOf(turn) !== undefined) continue;
      this.#end(turn);
      const { name, holder, fence, arrival, baseline, finishing } = turn;
      if (baseline === undefined || readNote(this.#host.agreed.ledger, name)?.fence === fence) {
        this.#kept.remove(holder);
        continue;
      }
      this.#lost.add({
        turn: this.#asKept(turn, baseline),
        isRestored: arrival === undefined,
        finished: finishing?.then(() => turn.changes ?? []),
      });
    }
    this.#lost.notesChanged();
  }

  #end({ holder, waiting }: Turn): void {
    this.#turns.delete(holder);
    waiting.abort();
  }
}
