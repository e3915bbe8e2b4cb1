import { setImmediate } from "node:timers";
import { errnoOf, type MaybePromise, NineError, reasonOf } from "../../../9p/mod.ts";
import { CHANGE, type Change, type Refusal, type Unnamed } from "../ledger/mod.ts";
import { type Host, isConditional, type Output, type Replica } from "../protocol/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { pause } from "../../../lib/async/pause.ts";
import type { Journal } from "./journal.ts";

/** How long a request waits for a quorum. */
const FINAL_MS = 10_000;
const DISK_RETRY_MS = 1000;
/** setTimeout takes 31 bits. */
const SLEEP_MS_MAX = 2 ** 31 - 1;

export type Final = Replica["final"];

/** A change on its way. `outcome` has the state of a checkpoint that covers it. */
export interface Pending {
  readonly change: Change;
  readonly outcome: Promise<Final & { readonly refusal: Refusal | undefined }>;
}

export interface AgreementOptions {
  readonly host: Host;
  readonly replica: Replica;
  readonly journal: Journal;
  send(output: Pick<Output, "send" | "publish">): void;
  /** Called when new entries are on disk, before any client is answered. */
  onProgress(final: Final): MaybePromise<void>;
  onError(thrown: unknown): void;
}

/** Drives a replica with a real clock and disk. All that arrives during one sync of the journal shares the next. */
export class Agreement {
  readonly replica: Replica;
  readonly host: Host;
  readonly #options: AgreementOptions;
  readonly #pending = new Map<string, (outcome: Awaited<Pending["outcome"]>) => void>();
  /** The changes whose callers have stopped waiting, until they are final. */
  readonly #overdue = new Set<string>();
  readonly #watchers = new Set<() => void>();
  /** Outcomes that wait for the disk. */
  #settled: Output["settled"] = [];
  #diskError: NineError | undefined;
  #running: Promise<void> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #hasNews = false;
  #isClosed = false;

  constructor(options: AgreementOptions) {
    this.#options = options;
    this.replica = options.replica;
    this.host = options.host;
  }

  /** Why a change is overdue. A waiter that asks again meanwhile only uses up the node's room for changes. */
  get stall(): string | undefined {
    if (this.#diskError) return this.#diskError.message;
    return this.#overdue.size > 0 ? `Nothing becomes final (${this.#obstacle()})` : undefined;
  }

  /** To be called after the replica was told anything. */
  stir(): void {
    this.#hasNews = true;
    if (!this.#isClosed) this.#running ??= this.#run();
  }

  /** Shows a change at once. Throws why it cannot be made. */
  submit(unnamed: Unnamed): Pending {
    if (this.#diskError) throw this.#diskError;
    if (this.#isClosed) {
      throw new NineError("ESTALE", "The node has joined or left a mesh: open the file again");
    }
    const { data: change, error } = CHANGE.safeParse({ ...unnamed, id: this.host.newId() });
    if (error) throw new NineError("EINVAL", `${error.issues[0].path.join(".")}: ${error.issues[0].message}`);
    check(this.replica.submit(change));
    this.stir();
    return { change, outcome: new Promise((resolve) => this.#pending.set(change.id, resolve)) };
  }

  /** Holds a writer back while too many of this node's changes are not final. */
  room(signal: AbortSignal): MaybePromise<void> {
    if (!this.replica.hasRoom) {
      return this.until(() => this.replica.hasRoom, signal, "No further change is taken");
    }
  }

  /** Submits a change and waits until it is final. */
  async decide(unnamed: Unnamed, signal: AbortSignal): Promise<Final> {
    await this.room(signal);
    const outcome = await this.outcomeOf(this.submit(unnamed), signal);
    check(outcome.refusal);
    return outcome;
  }

  /** Throws ETIMEDOUT after 10 s. A conditional change is withdrawn then, and when its caller has gone. */
  async outcomeOf({ change, outcome }: Pending, signal: AbortSignal): Pending["outcome"] {
    const stands = change.kind === "mark"
      ? "What is final is not known"
      : "The change stands, and may become final later";
    try {
      return await this.#within(
        outcome,
        signal,
        isConditional(change) ? "The change is withdrawn, unless the voters have it already" : stands,
      );
    } catch (thrown) {
      if (isConditional(change)) this.replica.withdraw(change);
      if (!signal.aborted && this.#pending.has(change.id)) this.#overdue.add(change.id);
      this.stir();
      throw thrown;
    }
  }

  /** Waits up to 10 s until something holds of the replica. `otherwise` ends the message of ETIMEDOUT. */
  async until(holds: () => boolean, signal: AbortSignal, otherwise: string): Promise<void> {
    if (holds()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const watcher = () => holds() && resolve();
    this.#watchers.add(watcher);
    await this.#within(promise, signal, otherwise).finally(() => this.#watchers.delete(watcher));
  }

  /** Writes what was submitted. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running;
    clearTimeout(this.#timer);
    this.#options.journal.close();
  }

  async #run(): Promise<void> {
    while (this.#hasNews) {
      await new Promise((next) => setImmediate(next));
      this.#hasNews = false;
      await this.#drain().catch(this.#options.onError);
    }
    this.#running = undefined;
  }

  async #drain(): Promise<void> {
    const { replica, journal, send, onProgress, onError } = this.#options;
    const output = replica.drain();
    const { final } = replica;
    this.#settled = this.#settled.concat(output.settled);
    for (const error of output.troubles) onError(new NineError("EIO", error));
    try {
      if (output.replaces) await journal.replace(output.write);
      else if (journal.isSpent) await journal.replace(replica.snapshot());
      else if (output.write.length > 0) {
        // The blocks of others promise nothing until this node votes for them, and that vote is synced.
        const canWait = output.write.every((entry) =>
          entry.kind === "block" && entry.block.author !== this.host.identity.key
        );
        await journal.append(output.write, canWait);
      }
      this.#diskError = undefined;
    } catch (thrown) {
      // Nothing is sent. The replica repeats its messages once a whole journal has been written.
      onError(
        this.#diskError = new NineError(errnoOf(thrown), `/agreed cannot be written: ${reasonOf(thrown)}`),
      );
      if (this.#isClosed) return;
      await pause(DISK_RETRY_MS);
      return this.stir();
    }
    send(output);
    clearTimeout(this.#timer);
    if (output.wake !== undefined) {
      const leftMs = Math.max(0, output.wake - this.host.now());
      this.#timer = setTimeout(() => this.stir(), Math.min(leftMs + 1, SLEEP_MS_MAX));
    }
    await onProgress(final);
    for (const { change, refusal } of this.#settled.splice(0)) {
      this.#pending.get(change)?.({ ...final, refusal });
      this.#pending.delete(change);
      this.#overdue.delete(change);
    }
    for (const watcher of this.#watchers) watcher();
  }

  async #within<T>(awaited: Promise<T>, signal: AbortSignal, otherwise: string): Promise<T> {
    const late = Promise.withResolvers<never>();
    using _timer = setTimeout(() => late.reject(this.#diskError ?? this.#timedOut(otherwise)), FINAL_MS);
    return await orAborted(Promise.race([awaited, late.promise]), signal);
  }

  #timedOut(otherwise: string): NineError {
    const waited = `Not final within ${FINAL_MS / 1000} s`;
    return new NineError("ETIMEDOUT", `${waited} (${this.#obstacle()}). ${otherwise}`);
  }

  #obstacle(): string {
    const { replica } = this;
    const missing = replica.final.ledger.voters.filter(({ member }) => !replica.reaches(member))
      .map(({ member }) => replica.provisional.nameOf(member));
    return needOfReset(replica) ??
      `${missing.length > 0 ? `voters out of reach: ${missing.join(", ")}; ` : ""}see lux9 mesh voters`;
  }
}

/** Undefined while waiting can help. */
export function needOfReset(replica: Replica): string | undefined {
  const names = replica.votersLostForGood.map((member) => replica.provisional.nameOf(member)).join(", ");
  if (names === "") return undefined;
  return `too many voters have left the mesh or lost their keys: ${names}; only lux9 mesh voters --reset helps`;
}

export function check(refusal: Refusal | undefined): void {
  if (refusal) throw new NineError(refusal.code, refusal.reason);
}
