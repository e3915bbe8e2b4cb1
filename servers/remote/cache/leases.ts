import type { Attr, Client, Message, MessageName, U64 } from "../../../9p/mod.ts";
import {
  abandon,
  attrOfGetattr,
  type Body,
  type Condition,
  CONDITIONAL,
  type Description,
  Found,
  LEASES_MAX,
  NewsMode,
  NOFID,
  NOTAG,
} from "../../../9p/leases/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { KeptAnswers } from "./kept_answers.ts";
import { LeasedFiles } from "./leased_files.ts";

export interface Clock {
  nowMs(): number;
  /** Calls back once after that time, unless the result is disposed of. */
  after(ms: number, callback: () => void): Disposable;
}

interface LeaseEvents {
  /** The file may have changed, or its cached attributes could not be confirmed in time. */
  onDoubt(file: U64): void;
  /** The cache now reflects all that happened on the other node before this time. */
  onNews(sentMs: number): void;
}

/** The wall clock, because the monotonic one stands still while a laptop sleeps. */
export const WALL_CLOCK: Clock = { nowMs: Date.now, after: (ms, callback) => setTimeout(callback, ms) };

/** The cache answers for this long after a request was sent whose reply has brought the news. */
export const TRUST_MS = 1000;
const POLL_MS = 250;
/** Polling ends when the cache has not been used for this long. */
const IDLE_MS = 2000;
/** No more polls pile up on a link that has stalled. */
const POLLS_MAX = 4;

/** The requests that can change a file, without their T or R. */
const CHANGES: ReadonlySet<string> = new Set([
  "write",
  "setattr",
  "lopen",
  "lcreate",
  "mkdir",
  "symlink",
  "mknod",
  "link",
  "rename",
  "renameat",
  "unlinkat",
  "remove",
  "fsync",
]);

/** Whether a time lies less than `ms` back. A clock that was set back makes it false. */
export function isRecent(clock: Clock, atMs: number | undefined, ms: number): boolean {
  const ageMs = clock.nowMs() - (atMs ?? -Infinity);
  return ageMs >= 0 && ageMs < ms;
}

/**
 * The cache of one connection, and the rules for when it may answer:
 *
 * 1. News have arrived for a request that was sent less than `TRUST_MS` ago.
 * 2. News have arrived after the reply to this node's last change. The server revokes leases before it answers a change, so
 *    this node needs no rules of its own for what each change outdates.
 * 3. A poll is under way, so that the server can report a change or a withdrawn right at once.
 */
export class Leases {
  readonly files = new LeasedFiles();
  readonly answers = new KeptAnswers();
  /** Grows with each revocation, and with each change by this node. */
  revision = 0;
  /** Whether the other node takes a peek. Each Rlook says so. */
  takesPeeks = false;
  #confirmedMs: number | undefined;
  #awaitsNews = false;
  #usedMs = 0;
  #polls = 0;
  #hasAlarm = false;
  #pollTimer: Disposable | undefined;
  #expiryTimer: Disposable | undefined;
  /** Files whose attributes the cache has given out since the last news. */
  readonly #givenOut = new Set<U64>();
  /** When a mount with `--allow-stale` got each file's attributes, the oldest first, until news have confirmed that moment. */
  readonly #shownMs = new Map<U64, number>();
  /** For each call in `follow`: the request for news that went out behind its last change. */
  readonly #followed = new Map<AbortSignal | undefined, Promise<boolean> | undefined>();
  /** The conditions of each call in `provided`. */
  readonly #conditions = new Map<AbortSignal | undefined, Condition[]>();

  constructor(readonly client: Client, readonly clock: Clock, readonly events: LeaseEvents) {
    client.observer = {
      conditionsOf: (name, signal) => CONDITIONAL.has(name) ? this.#conditions.get(signal) : undefined,
      sent: (name, tag, signal) => this.#sent(name, tag, signal),
      answered: (expected, reply) => this.#answered(expected, reply),
    };
    client.ended.then(() => {
      this.#stopTimers();
      this.#doubt();
      this.files.clear();
      this.answers.clear();
    });
  }

  /** The cache reflects all that happened on the other node before this time. */
  get confirmedMs(): number | undefined {
    return this.#confirmedMs;
  }

  /** Whether the cache may answer now. */
  isTrusted(): boolean {
    this.#usedMs = this.clock.nowMs();
    return this.#pollTimer !== undefined && !this.#awaitsNews && !this.client.end &&
      isRecent(this.clock, this.#confirmedMs, TRUST_MS);
  }

  /** For a change that no reply reveals, since it was made by a clunk. */
  expectNews(): void {
    this.#awaitsNews = true;
    this.revision++;
  }

  /** Asks for the news. After `true`, the cache is as fresh as any reply, however long that took. */
  confirm(signal: AbortSignal): Promise<boolean> {
    this.#startPolling();
    return this.#askForNews(NewsMode.NOW, signal);
  }

  /** Forgets everything. The other node is told, so that it offers the files again. */
  reset(): void {
    this.files.clear();
    this.answers.clear();
    this.revision++;
    this.#askForNews(NewsMode.RESET);
  }

  /** Makes a change, and gets the new attributes of its files in the same round trip. */
  async follow<T>(signal: AbortSignal, change: () => T | Promise<T>): Promise<T> {
    this.#startPolling();
    this.#followed.set(signal, undefined);
    try {
      const result = await change();
      await this.#followed.get(signal);
      return result;
    } finally {
      this.#followed.delete(signal);
    }
  }

  /** Sends the conditions with each change or Tlook that `act` makes with the signal that it gets. */
  async provided<T>(
    conditions: Condition[],
    signal: AbortSignal,
    act: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    signal.throwIfAborted();
    // The node's own calls share their signals.
    const own = new AbortController();
    const abort = () => own.abort(signal.reason);
    signal.addEventListener("abort", abort);
    this.#conditions.set(own.signal, conditions);
    try {
      return await act(own.signal);
    } finally {
      this.#conditions.delete(own.signal);
      signal.removeEventListener("abort", abort);
    }
  }

  /** Sends a Tlook. The number of its `newfid` is given back unless a file was found. */
  async look(
    fields: Partial<Body<"Tlook">> & { fid: number },
    signal: AbortSignal,
  ): Promise<Message<"Rlook">> {
    const body = { newfid: NOFID, wname: [], steps: 0, flags: 0, cookie: 0, count: 0, ...fields };
    const sentMs = this.clock.nowMs();
    let reply: Message<"Rlook"> | undefined;
    this.#startPolling();
    try {
      reply = await this.client.rpc("Tlook", body, signal);
      this.#confirmed(sentMs);
      return reply;
    } finally {
      if (body.newfid !== NOFID && !reply?.file.length) abandon(this.client, body.newfid, signal.aborted);
    }
  }

  /** A copy of the description's attributes, which the caller may modify. */
  attrOf({ attr: [attr] }: Description): Attr | undefined {
    if (!attr) return undefined;
    if (this.#givenOut.size < LEASES_MAX) this.#givenOut.add(attr.qid.path);
    const copy = attrOfGetattr(attr, this.client.principals);
    copy.qid = { ...attr.qid };
    return copy;
  }

  /** A kernel is about to keep the file's attributes for a second. It is told to forget them if they turn out to be older. */
  noteShown(file: U64): void {
    this.#shownMs.delete(file);
    this.#shownMs.set(file, this.clock.nowMs());
    evictOldest(this.#shownMs, LEASES_MAX, (oldest) => this.#doubtFile(oldest));
  }

  #sent(name: MessageName, tag: number, signal: AbortSignal | undefined): void {
    if (this.#followed.has(signal) && CHANGES.has(name.slice(1)) && this.client.isReady) {
      this.#followed.set(signal, this.#askForNews(NewsMode.NOW, signal, tag));
    }
  }

  #answered(expected: MessageName, reply: Message): void {
    if (reply.kind !== "Rlook" && reply.kind !== "Rnews") {
      if (CHANGES.has(expected.slice(1))) this.expectNews();
      return;
    }
    if (reply.kind === "Rlook") this.takesPeeks = (reply.found & Found.TAKES_PEEKS) !== 0;
    if (reply.news.revokesAll || reply.news.revoked.length > 0) this.revision++;
    for (const file of this.files.apply(reply.news, this.#shownMs)) this.#doubtFile(file);
    if (reply.kind === "Rlook" && reply.file.length > 0) {
      this.files.add({ path: reply.path, dir: reply.file[0].qid.path, files: reply.entries });
    }
    this.#awaitsNews = false;
    this.#givenOut.clear();
  }

  /** Any failure only makes the cache unusable. The request that then goes to the other node reports the reason. */
  async #askForNews(mode: number, signal?: AbortSignal, oldtag = NOTAG): Promise<boolean> {
    const sentMs = this.clock.nowMs();
    try {
      await this.client.rpc("Tnews", { oldtag, mode }, signal);
      this.#confirmed(sentMs);
      return true;
    } catch {
      this.#confirmedMs = undefined;
      return false;
    }
  }

  #confirmed(sentMs: number): void {
    const hasLater = isRecent(this.clock, this.#confirmedMs, TRUST_MS) && this.#confirmedMs! > sentMs;
    if (!hasLater) this.#confirmedMs = sentMs;
    if (isRecent(this.clock, sentMs, TRUST_MS - POLL_MS)) this.#expiryTimer?.[Symbol.dispose]();
    for (const [file, shownMs] of this.#shownMs) {
      if (shownMs > sentMs) break;
      this.#shownMs.delete(file);
    }
    this.events.onNews(sentMs);
  }

  #startPolling(): void {
    this.#usedMs = this.clock.nowMs();
    if (this.#pollTimer || this.client.end) return;
    this.#confirmedMs = undefined;
    this.#tick();
  }

  /** Each poll ends the previous one at the server, so one is always waiting there. */
  #tick(): void {
    this.#stopTimers();
    if (!isRecent(this.clock, this.#usedMs, IDLE_MS)) {
      this.#askForNews(NewsMode.STOP);
      return;
    }
    this.#pollTimer = this.clock.after(POLL_MS, () => this.#tick());
    if (this.#polls < POLLS_MAX) this.#poll();
    if (!this.#hasAlarm) this.#keepAlarm();
    const leftMs = (this.#confirmedMs ?? -Infinity) + TRUST_MS - this.clock.nowMs();
    if (leftMs <= 0) this.#doubt();
    else if (leftMs < POLL_MS) this.#expiryTimer = this.clock.after(leftMs, () => this.#doubt());
  }

  async #poll(): Promise<void> {
    this.#polls++;
    const isAnswered = await this.#askForNews(NewsMode.WAIT);
    if (--this.#polls === 0 && isAnswered && this.#pollTimer) this.#poll();
  }

  async #keepAlarm(): Promise<void> {
    this.#hasAlarm = true;
    const isAnswered = await this.#askForNews(NewsMode.ALARM);
    this.#hasAlarm = false;
    if (isAnswered && this.#pollTimer) this.#keepAlarm();
  }

  /** A mount keeps attributes for a second of its own, which must not be added to ours when the link stalls. */
  #doubt(): void {
    for (const file of this.#givenOut) this.#doubtFile(file);
    this.#givenOut.clear();
    for (const file of this.#shownMs.keys()) this.#doubtFile(file);
  }

  #doubtFile(file: U64): void {
    this.#shownMs.delete(file);
    this.events.onDoubt(file);
  }

  #stopTimers(): void {
    this.#pollTimer?.[Symbol.dispose]();
    this.#expiryTimer?.[Symbol.dispose]();
    this.#pollTimer = undefined;
  }
}
