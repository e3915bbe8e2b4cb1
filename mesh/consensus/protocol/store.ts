import { type Block, Dag, type Ordered, PARENTS_MAX, type Ref, refOf } from "../dag/mod.ts";
import { type Checkpoint, checkpointId, type Height, startHeight, step } from "../finality/mod.ts";
import { applyBlocks, applyChange, type Context, firstLedger, Ledger, type Row } from "../ledger/mod.ts";
import { LeaseWatch } from "./lease_watch.ts";
import { Outbox } from "./outbox.ts";
import { advanced, proofAfter, type Sealed, startOf } from "./sealed.ts";
import { Supports } from "./supports.ts";
import type { Entry, Era, Host, Output } from "./types.ts";

/** The account of the blocks that this node has signed. */
export const OWN = "own";
const ROWS_PER_ENTRY = 32;

export interface Execution {
  readonly checkpoint: Checkpoint;
  readonly ledger: Ledger;
  readonly order: readonly Ordered[];
}

/** The state that a replica keeps across restarts. Each change of it adds its journal entry to `output`. */
export class Store {
  readonly #host: Host;
  readonly #firstEra: Era;
  readonly outbox: Outbox;
  readonly supports: Supports;
  readonly leases = new LeaseWatch();
  readonly #executions = new Map<string, Execution | undefined>();
  output = noOutput();
  sealed: Sealed;
  dag = new Dag(() => 0);
  deciding: Height;
  /** Added to the host's clock, it gives the time that the node has run in all. */
  clockOffset: number;
  #provisional: Ledger | undefined;
  /** The messages of the last output, which may still wait for the disk. */
  #taken: Output["send"] = [];

  constructor(host: Host, journal: Iterable<Entry>) {
    this.#host = host;
    this.outbox = new Outbox(host);
    this.supports = new Supports(host);
    const ledger = firstLedger(host.founder);
    const state = ledger.hash(host.rules.crypto);
    this.#firstEra = { id: host.mesh, number: 0, height: 0, state, voter: host.founder };
    this.sealed = startOf(this.#firstEra, ledger);
    this.deciding = startHeight(1, ledger.voters, undefined);
    this.clockOffset = -host.now();
    this.#replay(journal);
  }

  /** The era that the membership log names. The node may not have its state yet. */
  get era(): Era {
    return this.#host.era() ?? this.#firstEra;
  }

  get hasEra(): boolean {
    return this.era.id === this.sealed.era.id;
  }

  get context(): Context {
    const { era, height, ledger } = this.sealed;
    return { rules: this.#host.rules, era: era.id, last: ledger, height: height + 1 };
  }

  /** The state after everything that the node holds. It is computed when somebody looks. */
  get provisional(): Ledger {
    if (this.#provisional) return this.#provisional;
    const { dag, context } = this;
    let ledger = dag.isEmpty
      ? context.last
      : applyBlocks(dag.order(dag.tips)!.map(({ block }) => block), context);
    const origin = { author: this.#host.identity.key, key: this.outbox.signer.key };
    for (const change of this.outbox.queue) ({ ledger } = applyChange(ledger, change, origin, context));
    return this.#provisional = ledger;
  }

  set provisional(ledger: Ledger | undefined) {
    this.#provisional = ledger;
  }

  takeOutput(): Output {
    const { output } = this;
    if (output.replaces) output.write = this.snapshot();
    this.output = noOutput();
    this.#taken = output.send;
    return output;
  }

  /** On the peer's next stream, an old `fetch` or `part` would pass for one of the next transfer. */
  dropMessagesTo(peer: string): void {
    for (const messages of [this.#taken, this.output.send]) {
      for (const message of messages.splice(0)) if (message[0] !== peer) messages.push(message);
    }
  }

  /** A whole journal that says the same as all entries so far. */
  snapshot(): Entry[] {
    const { sealed } = this;
    return [
      { kind: "era", era: sealed.era },
      ...this.#sealEntries(sealed.ledger.since(Ledger.EMPTY), -1),
      { kind: "due", due: this.leases.kept },
      ...this.supports.entries,
      this.outbox.key!,
      ...this.dag.held.map(({ block, account }): Entry => ({ kind: "block", block, account })),
      { kind: "votes", votes: this.deciding.votes },
    ];
  }

  newKey(beganEra = false): void {
    this.outbox.use({ kind: "key", secret: this.#host.newSecret(), beganEra });
    this.output.write.push(this.outbox.key!);
  }

  /** The key has signed something that the journal lacks, so it signs nothing more. */
  forgetKey(): void {
    this.output.troubles.push(
      "This data directory was copied, restored or damaged: it signs with a new key from now on",
    );
    this.newKey();
  }

  /** Returns another block of the same key and number, if there is one. */
  addBlock(block: Block, account: string): Block | undefined {
    this.output.write.push({ kind: "block", block, account });
    // An own block comes last in the order, where its changes were already.
    if (account !== OWN) this.#provisional = undefined;
    return this.dag.add(block, account);
  }

  propose(): Checkpoint {
    const execution = this.#execute(this.dag.tips.slice(0, PARENTS_MAX).map(refOf), this.#host.identity.key)!;
    this.#executions.set(checkpointId(execution.checkpoint, this.#host.rules.crypto), execution);
    return execution.checkpoint;
  }

  /** Undefined where blocks are missing, or the checkpoint is not what they give here. */
  check(checkpoint: Checkpoint): Execution | undefined {
    const { crypto } = this.#host.rules;
    const id = checkpointId(checkpoint, crypto);
    if (!this.#executions.has(id)) {
      const own = this.#execute(checkpoint.tips, checkpoint.by);
      if (own) this.#executions.set(id, checkpointId(own.checkpoint, crypto) === id ? own : undefined);
    }
    return this.#executions.get(id);
  }

  /** Goes on from a later state of this era, or from a state of another era. */
  seal(next: Sealed): void {
    const before = this.sealed;
    const rows = this.#moveTo(next);
    if (next.era.id === before.era.id) {
      this.output.write.push(...this.#sealEntries(rows, before.height));
      if (this.outbox.isOutdatedBy(next.ledger)) this.forgetKey();
    } else {
      this.outbox.requeue(this.output.settled);
      this.newKey();
      this.output.replaces = true;
    }
  }

  #moveTo(next: Sealed): Row[] {
    const before = this.sealed;
    const { ledger } = next;
    const rows = ledger.since(before.ledger);
    const sealedOf = (key: string) => ledger.get("chains", key)?.sealed ?? 0;
    this.sealed = next;
    this.dag = next.era.id === before.era.id ? this.dag.pruned(sealedOf) : new Dag(sealedOf);
    this.deciding = startHeight(next.height + 1, ledger.voters, next.certificate?.checkpoint.by);
    this.#provisional = undefined;
    if (this.#executions.size > 0) this.#executions.clear();
    this.leases.note(rows, before.ledger, this.#host.now() + this.clockOffset);
    this.outbox.settle(ledger, this.output.settled);
    return rows;
  }

  #sealEntries(rows: readonly Row[], height: number): Entry[] {
    const entries: Entry[] = [];
    for (let at = 0; at < rows.length; at += ROWS_PER_ENTRY) {
      entries.push({ kind: "rows", rows: rows.slice(at, at + ROWS_PER_ENTRY) });
    }
    const at = this.#host.now() + this.clockOffset;
    entries.push({ kind: "sealed", certificates: proofAfter(this.sealed, height), at });
    return entries;
  }

  #execute(tips: readonly Ref[], by: string): Execution | undefined {
    const order = this.dag.order(tips);
    if (!order) return undefined;
    const { context } = this;
    const ledger = applyBlocks(order.map(({ block }) => block), context);
    const state = ledger.hash(context.rules.crypto);
    const voters = ledger.voters === context.last.voters ? undefined : ledger.voters;
    const term = this.sealed.terms.length;
    return { checkpoint: { height: context.height, term, by, tips, state, voters }, ledger, order };
  }

  #replay(journal: Iterable<Entry>): void {
    let from = this.sealed;
    let ledger = this.sealed.ledger;
    let isForgotten = false;
    for (const entry of journal) {
      switch (entry.kind) {
        case "key":
          this.outbox.use(entry);
          break;
        case "era":
          from = startOf(entry.era, ledger = Ledger.EMPTY);
          break;
        case "rows":
          ledger = ledger.withRows(entry.rows);
          break;
        case "sealed":
          this.clockOffset = entry.at - this.#host.now();
          this.#moveTo(from = advanced(from, entry.certificates, ledger));
          break;
        case "due":
          for (const [name, due] of entry.due) this.leases.keep(name, due);
          break;
        case "block":
          this.dag.add(entry.account === OWN ? this.outbox.track(entry.block) : entry.block, entry.account);
          break;
        case "votes":
          this.deciding = { ...this.deciding, votes: withNew(this.deciding.votes, entry.votes) };
          break;
        case "support":
          this.supports.set(entry.member, entry.support);
          break;
        case "forgotten":
          isForgotten = true;
      }
    }
    this.deciding = step(this.deciding, { now: 0, votes: [] }).state;
    this.output = { ...noOutput(), replaces: isForgotten };
    if (isForgotten) this.forgetKey();
    else if (!this.outbox.key) this.newKey(this.#host.isAlone());
  }
}

/** An own vote is written when it is signed, and again as a part of a certificate. */
function withNew(held: Height["votes"], votes: Height["votes"]): Height["votes"] {
  const isNew = ({ member, round, kind, value }: Height["votes"][number]) =>
    !held.some((vote) =>
      vote.member === member && vote.round === round && vote.kind === kind && vote.value === value
    );
  return held.concat(votes.filter(isNew));
}

function noOutput(): Output {
  return { write: [], replaces: false, send: [], publish: [], settled: [], troubles: [], wake: undefined };
}
