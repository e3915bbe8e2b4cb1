import type { SignedRecord } from "../record/mod.ts";
import { type Author, compareBytes, Malformed } from "../tree/mod.ts";
import { checkAll } from "./record_check.ts";
import { type Fork, Forks } from "./forks.ts";
import { StatementGossip } from "./statement_gossip.ts";
import {
  type Hello,
  type Message,
  packMessage,
  PROTOCOL,
  type Refuse,
  type Stranger,
  unpackMessage,
} from "./protocol/messages.ts";
import type { Ending, Summary, Whose } from "./outcome.ts";
import { BATCH_BYTES, Receiving } from "./receiving.ts";
import type { Refused } from "./protocol/refused.ts";
import { SEND_LIMITS, Sending, type SendLimits } from "./sending.ts";
import { Serving } from "./chunks/serving.ts";
import { whyIncompatible } from "./compatibility.ts";
import type { SyncStore } from "./protocol/sync_store.ts";
import { countChunks, countMessage, SessionCounters } from "./session_counters.ts";
import { CallQueue } from "./call_queue.ts";
import { countMissing, numbersOf, type Vector, vectorOf } from "./protocol/vector.ts";
import { type BatchStep, lostOwnRecord, PendingRecords, RepairBatches } from "./pending_records.ts";

export interface SessionLimits extends SendLimits {
  readonly batchBytes: number;
}

const LIMITS: SessionLimits = { ...SEND_LIMITS, batchBytes: BATCH_BYTES };
/** If records of more authors than this are refused, the whole session is refused. */
const REFUSED_MAX = 256;

/** The session's state after both hellos. */
interface Meeting {
  readonly peer: Hello;
  readonly own: Vector;
  readonly sending: Sending;
  readonly receiving: Receiving;
}

/**
 * One anti-entropy session with a peer, the same on both sides: messages in, messages out. Each side sends
 * its version vector and then the records that the other lacks. It fetches a record's chunks before applying
 * it. For example, with the vectors {a: 5, b: 2} and {a: 3, b: 4}, the first side sends the records 4 and 5
 * of the author a, and receives 3 and 4 of b.
 *
 * Messages must arrive whole and in order. A lost or repeated message makes the session transfer less, but
 * never anything wrong, so it may be cut at any time. Acknowledged records are durable, and the next session
 * resumes from them.
 *
 * Calls are serialised: `next` waits while records are applied.
 */
export class Session {
  readonly #store: SyncStore;
  readonly #limits: SessionLimits;
  readonly #serving: Serving;
  /** Messages that are sent before all others. */
  readonly #urgent: Exclude<Message, Stranger>[] = [];
  readonly #gossip: StatementGossip;
  readonly #forks: Forks;
  #ownVector: Vector | undefined;
  #meeting: Meeting | undefined;
  #pending: PendingRecords | undefined;
  #repairs: RepairBatches | undefined;
  /** A pruned record that the peer lacks. The session ends with it, unless the peer has found a fork. */
  #pruned: ReturnType<SyncStore["gone"]>;
  #acknowledged = 0;
  #isDoneSaid = false;
  #isDoneHeard = false;
  #ending: Ending | undefined;

  readonly #counters = new SessionCounters();
  readonly #calls = new CallQueue();

  constructor(store: SyncStore, limits: Partial<SessionLimits> = {}) {
    this.#store = store;
    this.#limits = { ...LIMITS, ...limits };
    this.#serving = new Serving(store);
    this.#gossip = new StatementGossip(store);
    this.#forks = new Forks(store, (message) => this.#urgent.push(message));
  }

  /** Undefined while the session runs. */
  get ending(): Ending | undefined {
    return this.#ending;
  }

  /** The counters so far. */
  get summary(): Summary {
    return this.#counters.summary;
  }

  /**
   * The peer's own, unauthenticated claim of who it is; undefined before its hello. From then on `summary`
   * has the amounts to send and receive, so a dry run can cut the session here.
   */
  get peer(): Pick<Hello, "name" | "key" | "author" | "vector"> | undefined {
    return this.#meeting?.peer;
  }

  /** The next message to send; undefined if there is none for now. */
  next(): Promise<Uint8Array | undefined> {
    return this.#calls.take(() => this.#next());
  }

  /** Waits for the next message to send; undefined once the session is over. */
  async message(): Promise<Uint8Array | undefined> {
    for (;;) {
      const { news } = this.#calls;
      const bytes = await this.next();
      if (bytes || this.#ending) return bytes;
      if (news === this.#calls.news) await this.#calls.wait();
    }
  }

  /** Handles a message from the peer. Never throws: an invalid message ends the session. */
  async receive(bytes: Uint8Array): Promise<void> {
    await this.#calls.take(async () => {
      if (this.#ending) return;
      countMessage(this.#counters.received, bytes);
      try {
        this.#take(unpackMessage(bytes));
        await this.#advance();
      } catch (thrown) {
        this.#fail(thrown);
      }
    });
    this.#calls.wake();
  }

  /** Ends the session because no more messages will arrive, or are wanted. */
  async cut(): Promise<void> {
    await this.#calls.take(() => {
      this.#ending ??= { kind: "cut" };
    });
    this.#calls.wake();
  }

  #next(): Uint8Array | undefined {
    if (!this.#ownVector && !this.#ending) {
      try {
        this.#hello();
      } catch (thrown) {
        this.#fail(thrown);
      }
    }
    let message: Exclude<Message, Stranger> | undefined;
    try {
      message = this.#urgent.shift() ?? (this.#ending ? undefined : this.#nextRegular());
    } catch (thrown) {
      this.#fail(thrown);
      message = this.#urgent.shift();
    }
    if (!message) return undefined;
    const bytes = packMessage(message);
    countMessage(this.#counters.sent, bytes);
    return bytes;
  }

  #hello(): void {
    const { volume, format, author, key, name } = this.#store.self;
    this.#ownVector = vectorOf(this.#store.authors());
    const statements = this.#gossip.digest();
    this.#urgent.unshift({
      kind: "hello",
      protocol: PROTOCOL,
      format,
      volume,
      author,
      key,
      name,
      statements,
      vector: this.#ownVector,
    });
  }

  #nextRegular(): Exclude<Message, Stranger> | undefined {
    const meeting = this.#meeting;
    if (!meeting || this.#forks.isOpen || this.#pruned) return undefined;
    if (this.#gossip.owes) return this.#gossip.next();
    const chunks = this.#serving.next();
    if (chunks) {
      countChunks(this.#counters.sent, chunks);
      return chunks;
    }
    const records = meeting.sending.next();
    if (records) {
      this.#counters.sent.records += records.records.length;
      this.#counters.sent.recordBytes += records.recordBytes;
      return records;
    }
    return this.#done(meeting);
  }

  #done({ sending, receiving }: Meeting): Message & { kind: "done" } | undefined {
    if (this.#isDoneSaid || this.#gossip.awaits || this.#pending) return undefined;
    if (!sending.isAllAcknowledged || !receiving.isThrough) return undefined;
    const statement = this.#gossip.last();
    this.#isDoneSaid = true;
    if (this.#isDoneHeard) this.#ending = { kind: "done" };
    return { kind: "done", statement };
  }

  #take(message: Message): void {
    if (message.kind === "refuse") return this.#refusedBy(message);
    if (message.kind === "stranger" || message.kind === "hello") {
      if (this.#meeting) throw new Malformed("It sent hello twice");
      const incompatible = whyIncompatible(this.#store.self, message);
      if (incompatible) return this.#refuse(incompatible.code, incompatible.reason);
      return this.#meet(message as Hello);
    }
    const meeting = this.#meeting;
    if (!meeting) throw new Malformed("It sent a message before hello");
    if (this.#pruned && !this.#forks.isOpen && message.kind !== "probe") {
      return this.#gone(this.#pruned, "theirs");
    }
    switch (message.kind) {
      case "statements":
        return this.#gossip.receive(message);
      case "records":
        if (this.#forks.awaitsProof) return this.#forked(this.#forks.checkProof(message));
        this.#counters.received.recordBytes += meeting.receiving.receive(message);
        this.#counters.received.records += message.records.length;
        return;
      case "ack":
        return meeting.sending.acknowledge(message.count);
      case "want":
        return this.#serving.receive(message);
      case "chunks":
        if (!this.#pending) throw new Malformed("Chunks arrived that were not requested");
        this.#pending.fetching.receive(message);
        return countChunks(this.#counters.received, message);
      case "probe": {
        const fork = this.#forks.probed(message, meeting);
        if (fork) this.#forked(fork);
        return;
      }
      case "done":
        if (this.#isDoneHeard) throw new Malformed("It sent done twice");
        this.#isDoneHeard = true;
        if (message.statement) this.#gossip.learn([message.statement]);
        if (this.#isDoneSaid) this.#ending = { kind: "done" };
    }
  }

  #meet(peer: Hello): void {
    // The hello and the records must reflect the same state, even if the peer spoke first.
    if (!this.#ownVector) this.#hello();
    const own = this.#ownVector as Vector;
    const ownNumbers = numbersOf(own);
    const peerNumbers = numbersOf(peer.vector);
    this.#counters.toSend = countMissing(own, peer.vector);
    this.#counters.toReceive = countMissing(peer.vector, own);
    this.#meeting = {
      peer,
      own,
      sending: new Sending(this.#store, peerNumbers, ownNumbers, this.#limits),
      receiving: new Receiving(ownNumbers, peerNumbers, this.#limits.batchBytes),
    };
    this.#store.met?.(peer);
    const fork = this.#forks.find(this.#meeting);
    if (fork === "asked") return;
    if (fork) return this.#forked(fork);
    const gone = this.#store.gone(peerNumbers);
    if (gone && [...ownNumbers].some(([author, number]) => number < (peerNumbers.get(author) ?? 0))) {
      // Only the side with the longer chain can see a fork, and a state merge refuses forks. So the peer's next message
      // decides. The empty acknowledgement is that message for a peer that waits in the same way.
      this.#pruned = gone;
      this.#urgent.push({ kind: "ack", count: 0 });
      return;
    }
    if (gone) return this.#gone(gone, "theirs");
    this.#gossip.compare(peer.statements);
    this.#repairs = new RepairBatches(this.#store);
    this.#pending = this.#nextRepair(this.#meeting);
  }

  /** Where large contents may wait, new records go before them. */
  #nextRepair({ receiving }: Meeting): PendingRecords | undefined {
    return this.#store.nowMs && !receiving.isThrough ? undefined : this.#repairs?.next();
  }

  #refusedBy({ code, author, number, reason }: Refuse): void {
    if (code === "record" || code === "later") {
      if (!author || !this.#meeting) throw new Malformed("A record was refused without its number");
      this.#meeting.sending.refuse(author);
      this.#note(this.#counters.refusedByPeer, { author, number, reason, isLater: code === "later" });
      return;
    }
    if (code === "fork" || code === "older" || code === "gone") {
      if (!author) throw new Malformed("The number of the record is missing");
      if (code === "fork") {
        const isExact = this.#forks.isExactAt(number);
        const lower = isExact ? this.#forks.lower : undefined;
        this.#ending = {
          kind: code,
          author,
          whose: this.#whose(author),
          number,
          isExact,
          isProven: false,
          lower,
        };
      } else if (code === "older") this.#ending = { kind: code, whose: "theirs", number };
      else this.#ending = { kind: code, whose: "mine", author, number };
      return;
    }
    this.#ending = { kind: "refused", by: "them", code, reason };
  }

  /** Applies received records whose chunks are here, and requests the missing chunks. */
  async #advance(): Promise<void> {
    while (this.#meeting && !this.#ending && !this.#forks.isOpen && !this.#pruned) {
      const { receiving } = this.#meeting;
      this.#pending ??= this.#nextRepair(this.#meeting);
      if (!this.#pending) {
        if (receiving.isThrough) this.#noteUnsent(this.#meeting);
        const batch = receiving.next();
        if (batch.length === 0) break;
        this.#pending = this.#prepare(batch);
        if (!this.#pending) break;
      }
      const want = this.#pending.fetching.ask();
      if (want) this.#urgent.push(want);
      if (!this.#pending.fetching.isThrough) return await this.#applyDueStep(this.#pending);
      await this.#finish(this.#pending);
      this.#pending = undefined;
      if (receiving.count > this.#acknowledged) {
        this.#acknowledged = receiving.count;
        this.#urgent.push({ kind: "ack", count: receiving.count });
      }
    }
  }

  /** Validates records before any chunk is fetched for them. */
  #prepare(batch: readonly SignedRecord[]): PendingRecords | undefined {
    const store = this.#store;
    const authors = store.authors().fork();
    if (this.#isOlder(batch)) return undefined;
    const hashOf = (author: Author, number: number) => store.hashOf(author, number);
    // Lazily, so that each record is judged with the authors that the batch has added before it.
    const due = batch.values().filter((each) => {
      const { author, number } = each.record;
      if (this.#ending || this.#counters.refused.has(author)) return false;
      const why = store.refuses?.(each, authors);
      if (why === undefined) return true;
      this.#refuseRecord({
        author,
        number,
        isLater: true,
        reason: `Record ${number} of ${author}: ${why}`,
      });
      return false;
    });
    const { good, refused, split } = checkAll(authors, due, { hashOf });
    if (this.#ending) return undefined;
    if (split) {
      const { author, number, proof: { record } } = split;
      const before = hashOf(author, number - 1);
      const isExact = record.number === number && before !== undefined &&
        compareBytes(before, record.previous) === 0;
      this.#forked({ author, number, isExact, isProven: true });
      return undefined;
    }
    for (const each of refused) this.#refuseRecord(each);
    if (this.#ending) return undefined;
    return new PendingRecords(store, good);
  }

  /** Ends the session if the peer has records that this replica wrote and lost. */
  #isOlder(batch: readonly SignedRecord[]): boolean {
    const found = lostOwnRecord(this.#store, batch);
    if (!found) return false;
    const { author } = found.record;
    const number = (this.#meeting as Meeting).peer.vector.get(author)?.number ?? found.record.number;
    this.#say("older", author, number, `This copy has fewer of its own records than the other one`);
    this.#ending = { kind: "older", whose: "mine", number };
    return true;
  }

  async #applyDueStep(pending: PendingRecords): Promise<void> {
    const step = pending.dueStep();
    if (step === undefined) return;
    await this.#apply(step, { hasMore: true });
    pending.committed();
  }

  async #finish(pending: PendingRecords): Promise<void> {
    if (pending.fetching.hasPutOff) {
      this.#counters.putOff++;
      this.#repairs = undefined;
    }
    const step = pending.lastStep();
    if (step.records.length > 0) await this.#apply(step, { hasMore: false });
    else this.#counters.absent += await this.#store.healed();
  }

  async #apply({ records, absent, later }: BatchStep, options: { hasMore: boolean }): Promise<void> {
    this.#counters.absent += absent.length;
    this.#counters.putOff += later.length;
    const refused = await this.#store.take(records, [...absent, ...later], options);
    for (const each of refused) this.#refuseRecord(each);
  }

  /** After the peer's last record, reports the records that it announced but did not send. */
  #noteUnsent({ peer }: Meeting): void {
    const authors = this.#store.authors();
    for (const [author, { number }] of peer.vector) {
      const next = (authors.get(author)?.number ?? 0) + 1;
      if (next > number || this.#counters.refused.has(author)) continue;
      const reason = `Record ${next} of ${author}: the other side announced it, but did not send it`;
      this.#note(this.#counters.refused, { author, number: next, reason, isLater: true });
    }
  }

  #refuseRecord(refused: Refused): void {
    const { author, number, reason, isLater } = refused;
    this.#note(this.#counters.refused, refused);
    if (!this.#ending) this.#say(isLater ? "later" : "record", author, number, reason);
  }

  #note(list: Map<Author, Refused>, refused: Refused): void {
    if (!list.has(refused.author)) list.set(refused.author, refused);
    if (list.size <= REFUSED_MAX) return;
    this.#refuse("message", `Records of more than ${REFUSED_MAX} authors are refused`);
  }

  #forked({ author, number, isExact, isProven }: Fork): void {
    const from = isExact ? `record ${number}` : `record ${number}, or before`;
    this.#say("fork", author, number, `Two copies have one identity, ${author}: they differ from ${from}`);
    this.#ending = {
      kind: "fork",
      author,
      whose: this.#whose(author),
      number,
      isExact,
      isProven,
      lower: this.#forks.lower,
    };
  }

  #gone({ author, number }: { readonly author: Author; readonly number: number }, whose: Whose): void {
    this.#say(
      "gone",
      author,
      number,
      `Record ${number} of ${author}, which the other copy lacks, was deleted here`,
    );
    this.#ending = { kind: "gone", whose, author, number };
  }

  #whose(author: Author): Whose {
    if (author === this.#store.self.author) return "mine";
    return author === this.#meeting?.peer.author ? "theirs" : "other";
  }

  #refuse(code: Extract<Ending, { kind: "refused" }>["code"], reason: string, thrown?: unknown): void {
    this.#urgent.length = 0;
    this.#say(code, undefined, 0, reason);
    this.#ending ??= { kind: "refused", by: "us", code, reason, ...thrown === undefined ? {} : { thrown } };
  }

  #say(code: Refuse["code"], author: Author | undefined, number: number, reason: string): void {
    this.#urgent.push({ kind: "refuse", code, author, number, reason });
  }

  #fail(thrown: unknown): void {
    if (this.#ending) return;
    if (thrown instanceof Malformed) return this.#refuse("message", thrown.message);
    this.#refuse("failed", thrown instanceof Error ? thrown.message : String(thrown), thrown);
  }
}
