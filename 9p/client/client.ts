import { Errno, NineError } from "../../os/mod.ts";
import { PAGE_BYTES, type Pages } from "../../lib/pages/page.ts";
import { Principals } from "../principal.ts";
import type { Duplex } from "../server/transport/duplex.ts";
import {
  type Codec,
  codecOf,
  IOHDRSZ,
  LEASES_VERSION,
  NOTAG,
  PAGED_VERSION,
  REASONS_TAG,
  typeName,
} from "../wire/codec.ts";
import { type Dialect, DIALECTS } from "../wire/field.ts";
import type { Condition } from "../wire/leases.ts";
import {
  type Body,
  type Message,
  type MessageName,
  MESSAGES,
  type RName,
  type TName,
} from "../wire/messages.ts";
import type { Reader } from "../wire/reader.ts";
import { Aborts } from "./aborts.ts";
import { FAREWELL, RECALLED } from "./connection_lost.ts";
import { FidNumbers } from "./fid_numbers.ts";
import { Frames, type FrameSink } from "./frames.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { FLUSH_TAG, type Owed, PING_TAG, type ReplyOf, Requests, type Waiting } from "./requests.ts";
import { errorOf } from "./error_reply.ts";

/** The default msize: large enough that a bulk read costs little more than the copy. */
export const MSIZE_DEFAULT = 512 * 1024 + IOHDRSZ;
const MSIZE_SMALLEST = 256;

export interface ClientOptions {
  /** The dialects to ask for, best first. Default: 9P2000.L, 9P2000.u, 9P2000. */
  readonly dialects?: readonly Dialect[];
  /** The largest message, bytes; the server may answer with less. */
  readonly msize?: number;
  /** Which principals the numbers of .u and .L stand for. Default: `uid:N` and `gid:N`. */
  readonly principals?: Principals;
  /**
   * How long to wait for the Rflush of a cancelled request, ms; then it fails with EINTR, and nobody knows whether it
   * happened. Default: as long as it takes.
   */
  readonly flushMs?: number;
  /** See `Client.sendsBytes`. Default: it is found out by the first such name that is not found as text. */
  readonly sendsBytes?: boolean;
  /** The server takes the flags of 9P2000 in 9P2000.L too (../flags_in_mode.ts). */
  readonly sendsFlags?: boolean;
  /** Asks another node for the messages by which its tree can be cached. */
  readonly asksForLeases?: boolean;
  /** Ends the negotiation, and the connection with it. */
  readonly signal?: AbortSignal;
}

/** A server that leaves this many requests and their flushes unanswered counts as dead. */
const OWED_MAX = 1024;
/** The fields that are fids. */
const FIDS = ["fid", "newfid", "dfid", "dirfd", "olddirfid", "newdirfid"];

const REPLY_NAMES = new Map(Object.keys(MESSAGES).map((name) => [name, `R${name.slice(1)}` as RName]));

/** To its caller, a request by a page is a read or a write. */
const UNPAGED: Partial<Record<MessageName, MessageName>> = { Rpread: "Rread", Rpwrite: "Rwrite" };

/** The types of Rerror and Rlerror, which every dialect understands as no. */
const ERROR_TYPES: readonly number[] = [MESSAGES.Rerror.type, MESSAGES.Rlerror.type];

/**
 * One session on one connection. Requests are pipelined: call `rpc` as often as you like without waiting. Everything
 * that fails rejects with a NineError that has the server's errno; once the connection is gone, with ECONNRESET.
 */
export class Client implements AsyncDisposable {
  readonly principals: Principals;
  readonly fids = new FidNumbers();
  readonly sendsFlags: boolean;
  /** Whether `sendsBytes` was left to be found out. */
  readonly guessesBytes: boolean;
  /** Counts replies, other than to reads and clunks, that came after the reply to a later request. */
  overtaken = 0;
  /** The memory that is shared with the server, once that has agreed to use it. */
  pages: Pages | undefined;
  /** Whether the server has agreed to `LEASES_VERSION`. */
  hasLeases = false;
  /** Sees all requests and replies in the order of the connection, which promises do not preserve. */
  observer: Observer | undefined;
  #lastSent = 0;
  /** Runs before a request's error is thrown, and may add to its message. */
  amendError?: (error: NineError, request: TName, signal?: AbortSignal) => Promise<void>;
  /** Each error has its count as `replyNumber`, by which a Lux9 node finds its reason. */
  #errorReplies = 0;
  #lastAnswered = 0;
  #pings = 0;
  #takesFarewell = false;
  #codec: Codec = codecOf("9P2000");
  #msize: number;
  readonly #frames: Frames;
  readonly #requests = new Requests();
  readonly #aborts = new Aborts();
  readonly #flushMs: number | undefined;
  /** Abandoned requests whose reply or Rflush has not come. */
  readonly #owed = new Set<Owed>();
  #suspension: Suspension | undefined;
  /** Ends the wait for the clunk of each fid, on a stream that can be suspended. */
  readonly #clunking = new Map<() => void, number>();
  #negotiation: Negotiation | undefined;
  readonly #running: Promise<void>;
  readonly #ended = Promise.withResolvers<NineError>();

  private constructor(duplex: Duplex, options: ClientOptions) {
    this.#msize = options.msize ?? (duplex.pages ? PAGE_BYTES + IOHDRSZ : MSIZE_DEFAULT);
    this.#flushMs = options.flushMs;
    this.principals = options.principals ?? new Principals();
    const sink: FrameSink = {
      frame: (type, tag, from) => this.#receive(type, tag, from),
      ended: (reason) => this.#fail(reason),
    };
    this.#frames = new Frames(duplex, sink, Math.max(this.#msize, MSIZE_SMALLEST));
    this.sendsFlags = options.sendsFlags ?? false;
    this.guessesBytes = options.sendsBytes === undefined;
    this.sendsBytes = options.sendsBytes ?? false;
    this.#running = this.#frames.run();
  }

  /**
   * Starts a session on a connection and owns it from now on. Throws EPROTO where the server speaks none of the
   * dialects, ECONNRESET where it hangs up.
   */
  static async start(duplex: Duplex, options: ClientOptions = {}): Promise<Client> {
    const client = new Client(duplex, options);
    const abort = () => client.#frames.close(new NineError("EINTR", "The negotiation was cancelled"));
    options.signal?.addEventListener("abort", abort, { once: true });
    try {
      options.signal?.throwIfAborted();
      await client.#negotiate(options.dialects ?? DIALECTS.toReversed(), options.asksForLeases);
      return client;
    } catch (thrown) {
      await client[Symbol.asyncDispose]();
      options.signal?.throwIfAborted();
      throw thrown;
    } finally {
      options.signal?.removeEventListener("abort", abort);
    }
  }

  get dialect(): Dialect {
    return this.#codec.dialect;
  }

  /**
   * Whether the server knows files whose names are not UTF-8 by their bytes, as diod does. Lux9 has a text for them, which is
   * what callers use in either case.
   */
  get sendsBytes(): boolean {
    return this.#frames.sendsBytes;
  }
  set sendsBytes(isSo: boolean) {
    this.#frames.sendsBytes = isSo;
  }

  /** The agreed size of the largest message, bytes. */
  get msize(): number {
    return this.#msize;
  }

  /** The most data that one Tread or Twrite may carry, bytes. */
  get iounit(): number {
    return this.#msize - IOHDRSZ;
  }

  /** Why the connection has ended, undefined while it lives. */
  get end(): NineError | undefined {
    return this.#frames.end;
  }

  /** Resolves with the reason when the connection has ended. */
  get ended(): Promise<NineError> {
    return this.#ended.promise;
  }

  /** How many requests have no reply yet. */
  get inFlight(): number {
    return this.#requests.size;
  }

  /** When something last arrived, ms by `performance.now()`. */
  get heardAtMs(): number {
    return this.#frames.heardAtMs;
  }

  /** Bytes of data that are unsent or unanswered. */
  get bytesUnanswered(): number {
    return this.#frames.out.length + this.#requests.dataBytes();
  }

  /** Asks for a sign of life: every server answers a Tflush at once, also of a request that it does not have. */
  ping(): void {
    if (this.end) return;
    this.#pings++;
    this.#send("Tflush", PING_TAG, { oldtag: PING_TAG });
  }

  /**
   * Asks a Lux9 node to end the connection with `FAREWELL` when it is updated. The question is a Tflush of NOTAG, which means
   * nothing to other servers, and the farewell an Rflush with that tag.
   */
  askForFarewell(): void {
    if (this.end) return;
    this.#takesFarewell = true;
    this.#pings++;
    this.#send("Tflush", PING_TAG, { oldtag: NOTAG });
  }

  /** Asks a Lux9 node to send the texts of its servers' errors, which 9P2000.L has no field for. Call it before attaching. */
  askForReasons(): void {
    if (this.end || this.dialect !== "9P2000.L") return;
    this.#pings++;
    this.#send("Tflush", PING_TAG, { oldtag: REASONS_TAG });
  }

  /** The requests that have no reply yet, by the name of the reply that they expect. */
  get awaited(): MessageName[] {
    return this.#requests.all().map(([, { expected }]) => expected);
  }

  /**
   * Flushes the requests that expect one of these replies. Each settles as flush(5) says: with its reply if that comes
   * first, else with `RECALLED`. Servers also flush writes that are half done, so a write counts as recalled only if its
   * answer is EINTR, and otherwise fails with EIO.
   */
  recall(replies: ReadonlySet<MessageName>): void {
    for (const [tag, { expected }] of this.#requests.all()) {
      if (replies.has(UNPAGED[expected] ?? expected)) this.#flush(tag, RECALLED);
    }
  }

  /**
   * While the server is absent from a stream that will resume, only requests on the fids that `waits` names wait for it. The
   * others fail with `reason`, and are flushed if they were sent. Clunks are sent without a wait. Undefined ends that.
   */
  suspend(suspension: Suspension | undefined): void {
    this.#suspension = suspension;
    if (!suspension) return;
    const { waits, reason } = suspension;
    for (const [release, fid] of this.#clunking) if (!waits(fid)) release();
    for (const [tag, waiting] of this.#requests.all()) {
      if (!waiting.body || waiting.expected === "Rclunk" || fidsOf(waiting.body).some(waits)) continue;
      this.#flush(tag, reason);
      this.#giveUp(waiting, reason);
    }
  }

  get isSuspended(): boolean {
    return this.#suspension !== undefined;
  }

  /** Ends the connection for a reason; what is under way is rejected with ECONNRESET. */
  breakOff(reason: NineError): void {
    this.#frames.close(reason);
  }

  /** Whether the next request is written at once, so that its data may be reused when `call` has returned. */
  get isReady(): boolean {
    return !this.#frames.isFull && !this.#requests.isFull;
  }

  /** Resolves when `isReady` or the connection has ended. */
  async ready(signal?: AbortSignal): Promise<void> {
    while (!this.isReady && !this.end) {
      signal?.throwIfAborted();
      await (this.#frames.isFull ? orAborted(this.#frames.room(), signal) : this.#requests.freed(signal));
    }
  }

  /** The caller's signal of the request that is under way with that tag. */
  signalOf(tag: number): AbortSignal | undefined {
    return this.#requests.get(tag)?.signal;
  }

  /** Sends a request and resolves with its reply, whose bytes are copied. `signal` as in `call`. */
  rpc<K extends TName>(name: K, body: Body<K>, signal?: AbortSignal): Promise<Message<ReplyOf<K>>> {
    return this.call(name, body, ownReply<K>, signal);
  }

  /**
   * Sends a request and resolves with what `take` makes of the reply. `take` runs when the reply arrives: its byte
   * fields are views that die when `take` returns.
   *
   * When `signal` is aborted, a Tflush goes out, and the promise settles as flush(5) says: with the reply if that comes
   * first, else, after the Rflush, with the signal's reason. Where that takes longer than `flushMs`, it rejects with EINTR
   * instead. An abort before the request was sent sends nothing.
   */
  call<K extends TName, T>(
    name: K,
    body: Body<K>,
    take: (reply: Message<ReplyOf<K>>) => T,
    signal?: AbortSignal,
  ): Promise<T> {
    if (this.#suspension && name !== "Tclunk" && !fidsOf(body).some(this.#suspension.waits)) {
      return Promise.reject(this.#suspension.reason);
    }
    if (!this.isReady) return this.ready(signal).then(() => this.call(name, body, take, signal));
    const reply = this.#call(name, body, take, signal);
    return this.amendError === undefined ? reply : reply.catch(async (thrown) => {
      if (thrown instanceof NineError) await this.amendError?.(thrown, name, signal);
      throw thrown;
    });
  }

  #call<K extends TName, T>(
    name: K,
    body: Body<K>,
    take: (reply: Message<ReplyOf<K>>) => T,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    if (signal?.aborted) return Promise.reject(signal.reason);
    if (this.end) return Promise.reject(lost(this.end));
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const abort = () => this.#flush(tag, signal!.reason);
    const tag = this.#requests.add({
      expected: REPLY_NAMES.get(name)!,
      number: ++this.#lastSent,
      signal,
      take: (reply) => {
        try {
          resolve(take(reply as Message<ReplyOf<K>>));
        } catch (thrown) {
          reject(thrown);
        }
      },
      fail: reject,
      body,
      cancelled: undefined,
      answered: false,
      owed: undefined,
      unlisten: () => signal && this.#aborts.delete(signal, abort),
    });
    try {
      this.#send(name, tag, body, this.observer?.conditionsOf(name, signal));
      if (signal) this.#aborts.add(signal, abort);
      this.observer?.sent(name, tag, signal);
    } catch (thrown) {
      this.#requests.remove(tag);
      reject(thrown);
    }
    return promise;
  }

  /**
   * Clunks a fid, and gives its number back once the server has answered. Requests on it that were given up on come
   * first: one of them may be about to bind or to open it. An abort of `signal` cancels nothing, as the fid goes in any
   * case; it only ends the waiting, after `flushMs`.
   */
  clunk(fid: number, signal?: AbortSignal): Promise<void> {
    const done = this.#frames.duplex.absence ? this.#clunkUnlessSuspended(fid) : this.#clunk(fid);
    if (!signal || this.#flushMs === undefined) return done;
    done.catch(() => {});
    return this.#waitWithTimeout(done, signal, this.#flushMs);
  }

  /** Resolves when the server is done with the page, if an abandoned request has it. */
  owedPage(number: number): Promise<void> | undefined {
    return [...this.#owed].find(({ page }) => page === number)?.promise;
  }

  /** If a request on the fid was abandoned: the bytes that its reply brings, or undefined once it has ended without any. */
  owedData(fid: number): Promise<Uint8Array | undefined> | undefined {
    const owed = [...this.#owed].findLast(({ fids }) => fids.includes(fid));
    return owed?.promise.then(() => {
      if (owed.data !== "lost") return owed.data;
      throw new NineError(
        "EIO",
        "A cancelled read was answered too late, and its bytes are lost: open the file again",
      );
    });
  }

  #clunkUnlessSuspended(fid: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#clunking.set(resolve, fid);
      this.#clunk(fid).then(resolve, reject).then(() => this.#clunking.delete(resolve));
      if (this.#suspension?.waits(fid) === false) resolve();
    });
  }

  async #clunk(fid: number): Promise<void> {
    try {
      const before = [...this.#owed].filter(({ fids }) => fids.includes(fid));
      if (before.length > 0) await Promise.all(before.map(({ promise }) => promise));
      await this.rpc("Tclunk", { fid });
    } finally {
      this.fids.give(fid);
    }
  }

  async #waitWithTimeout(done: Promise<void>, signal: AbortSignal, ms: number): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const { promise: late, reject } = Promise.withResolvers<never>();
    const abort = () => timer = setTimeout(() => reject(unknownEnd("Tclunk", ms)), ms);
    if (signal.aborted) abort();
    else this.#aborts.add(signal, abort);
    try {
      await Promise.race([done, late]);
    } finally {
      this.#aborts.delete(signal, abort);
      if (timer !== undefined) clearTimeout(timer);
    }
  }

  /** Ends the connection; what is under way is rejected with ECONNRESET. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#frames.close(new NineError("ECONNRESET", "The client closed the connection"));
    await this.#running;
  }

  #send<K extends TName>(name: K, tag: number, body: Body<K>, conditions?: Condition[]): void {
    const { out } = this.#frames;
    const start = out.length;
    try {
      if (conditions) this.#codec.encode(out, "Tif", tag, { conditions });
      this.#codec.encode(out, name, tag, body);
      if (out.length - start > this.#msize) {
        throw new NineError("EMSGSIZE", `${name} takes ${out.length - start} bytes, msize is ${this.#msize}`);
      }
    } catch (thrown) {
      out.cancel(start);
      throw thrown;
    }
    this.#frames.kick();
  }

  #flush(tag: number, reason: unknown): void {
    const waiting = this.#requests.get(tag);
    if (!waiting || this.end) return;
    const { cancelled } = waiting;
    // A recalled request is still wanted, so it is not given up until its caller aborts it too.
    if (cancelled && (cancelled.reason !== RECALLED || reason === RECALLED)) return;
    const ms = reason === RECALLED ? undefined : this.#flushMs;
    const timer = ms === undefined
      ? undefined
      : setTimeout(() => this.#giveUp(waiting, unknownEnd(`T${waiting.expected.slice(1)}`, ms)), ms);
    waiting.cancelled = { reason, timer };
    if (!cancelled) this.#send("Tflush", FLUSH_TAG + tag, { oldtag: tag });
  }

  /** Abandons a request. Its tag and fids stay reserved until the reply or the Rflush comes. */
  #giveUp(waiting: Waiting, reason: NineError): void {
    if (waiting.answered || waiting.owed) return;
    waiting.unlisten();
    const { page } = waiting.body as { page?: number };
    waiting.owed = { fids: fidsOf(waiting.body!), page, ...Promise.withResolvers<void>() };
    waiting.body = undefined;
    this.#owed.add(waiting.owed);
    waiting.fail(reason);
    if (this.#owed.size <= OWED_MAX) return;
    this.#frames.close(
      new NineError(
        "ETIMEDOUT",
        `The server has not answered ${this.#owed.size} requests or their flushes: it is considered dead`,
      ),
    );
  }

  /** The server owes nothing more for this request or its Tflush. */
  #paid(waiting: Waiting): void {
    // Deno loads its timers at their first use, which would cost every command 10 ms.
    if (waiting.cancelled) clearTimeout(waiting.cancelled.timer);
    if (!waiting.owed) return;
    this.#owed.delete(waiting.owed);
    waiting.owed.resolve();
  }

  #receive(type: number, tag: number, from: Reader): void {
    if (this.#negotiation) return this.#versionReply(type, tag, from);
    // A flood of such replies would keep this process busy, and pass for a sign of life.
    if (tag === PING_TAG) return this.#pings-- > 0 ? undefined : this.#broken("A reply to no probe");
    if (tag === NOTAG && this.#takesFarewell && type === MESSAGES.Rflush.type) {
      return this.#frames.close(FAREWELL);
    }
    const isFlush = tag >= FLUSH_TAG;
    const waiting = this.#requests.get(isFlush ? tag - FLUSH_TAG : tag);
    if (!waiting || (isFlush ? !waiting.cancelled : waiting.answered)) {
      return this.#broken(`${typeName(type)} with tag ${tag}, which no request has`);
    }
    const reply = this.#codec.decode(type, tag, from);
    // A server in a process of its node sends the reason too (../server/reply_lerror.ts).
    const reason = reply?.kind === "Rlerror" && from.left > 0 ? from.string() : undefined;
    if (!reply || from.malformed || from.left > 0) {
      return this.#broken(`A malformed ${typeName(type)}, ${from.left} bytes are left`);
    }
    if (reply.kind === "Rerror" || reply.kind === "Rlerror") this.#errorReplies++;
    this.observer?.answered(waiting.expected, reply);
    if (isFlush) return this.#flushed(tag - FLUSH_TAG, waiting);
    if (waiting.expected !== "Rnews" && waiting.expected !== "Rlook") this.#countOrder(waiting);
    waiting.unlisten();
    if (waiting.cancelled) waiting.answered = true;
    else this.#requests.remove(tag);
    this.#paid(waiting);
    // The caller already got EINTR.
    if (waiting.owed) {
      if (reply.kind === "Rread") waiting.owed.data = reply.data.slice();
      if (reply.kind === "Rpread") waiting.owed.data = "lost";
      return;
    }
    if (reply.kind === waiting.expected) waiting.take(reply);
    else if (reply.kind === "Rerror" || reply.kind === "Rlerror") {
      const error = Object.assign(errorOf(reply, reason, this.hasLeases), {
        replyNumber: this.#errorReplies,
      });
      waiting.fail(waiting.cancelled?.reason === RECALLED && error.errno === Errno.EINTR ? RECALLED : error);
    } else this.#broken(`${reply.kind} instead of ${waiting.expected}`, waiting);
  }

  #countOrder({ number, expected }: Waiting): void {
    if (number > this.#lastAnswered) this.#lastAnswered = number;
    else if (expected !== "Rread" && expected !== "Rclunk") this.overtaken++;
  }

  /** An error reply to a Tflush, which the manual does not know, counts as one: the request is over. */
  #flushed(tag: number, waiting: Waiting): void {
    this.#requests.remove(tag);
    this.#paid(waiting);
    if (!waiting.answered && !waiting.owed) {
      waiting.unlisten();
      const { reason } = waiting.cancelled!;
      const isWrite = (UNPAGED[waiting.expected] ?? waiting.expected) === "Rwrite";
      waiting.fail(reason === RECALLED && isWrite ? unfinishedWrite() : reason);
    }
  }

  #broken(what: string, waiting?: Waiting): void {
    const reason = new NineError("EPROTO", `The server broke the protocol: ${what}`);
    waiting?.fail(reason);
    this.#frames.close(reason);
  }

  #fail(reason: NineError): void {
    for (const waiting of this.#requests.clear()) {
      waiting.unlisten();
      this.#paid(waiting);
      if (!waiting.answered) waiting.fail(lost(reason));
    }
    this.#suspension = undefined;
    this.#negotiation?.reject(reason);
    this.#ended.resolve(reason);
  }

  /** version(5): asks for one dialect after the other until the server agrees. */
  async #negotiate(dialects: readonly Dialect[], asksForLeases = false): Promise<void> {
    const asked = Math.max(this.#msize, MSIZE_SMALLEST);
    const { pages } = this.#frames.duplex;
    const extension = pages ? PAGED_VERSION : asksForLeases && LEASES_VERSION;
    for (const dialect of dialects) {
      const version = extension && dialect === "9P2000.L" ? extension : dialect;
      if (this.end) throw this.end;
      const negotiation: Negotiation = Promise.withResolvers();
      this.#negotiation = negotiation;
      this.#msize = asked;
      this.#send("Tversion", NOTAG, { msize: asked, version });
      const reply = await negotiation.promise;
      this.#negotiation = undefined;
      // The answer may be a lower version than was asked for, but only one that the caller can do with.
      const agreed = version === reply?.version ? version : dialects.find((one) => one === reply?.version);
      if (!reply || !agreed) continue;
      if (reply.msize > asked || reply.msize < MSIZE_SMALLEST) {
        throw new NineError("EPROTO", `The server answered msize ${reply.msize} to ${asked}`);
      }
      this.#msize = this.#frames.msize = reply.msize;
      this.#codec = codecOf(agreed);
      if (agreed === PAGED_VERSION) this.pages = pages;
      this.hasLeases = agreed === LEASES_VERSION;
      return;
    }
    throw new NineError("EPROTO", `The server speaks none of ${dialects.join(", ")}`);
  }

  #versionReply(type: number, tag: number, from: Reader): void {
    if (ERROR_TYPES.includes(type)) {
      this.#errorReplies++;
      return this.#negotiation!.resolve(undefined);
    }
    const reply = this.#codec.decode(type, tag, from);
    if (reply?.kind !== "Rversion" || from.malformed || from.left > 0 || tag !== NOTAG) {
      return this.#broken(`${typeName(type)} instead of Rversion`);
    }
    this.#negotiation!.resolve(reply);
  }
}

interface Observer {
  /** The conditions that go in a Tif before the request. */
  conditionsOf(name: TName, signal: AbortSignal | undefined): Condition[] | undefined;
  sent(name: TName, tag: number, signal: AbortSignal | undefined): void;
  /** `reply` may be an error or an Rflush, and its caller may have given up. */
  answered(expected: MessageName, reply: Message): void;
}

interface Suspension {
  readonly reason: NineError;
  waits(fid: number): boolean;
}

type Negotiation = PromiseWithResolvers<Message<"Rversion"> | undefined>;

function fidsOf(body: object): number[] {
  return Object.entries(body).filter(([field]) => FIDS.includes(field)).map(([, fid]) => fid as number);
}

function unknownEnd(request: string, ms: number): NineError {
  return new NineError(
    "EINTR",
    `A ${request} was cancelled, and the server did not answer its flush within ${ms} ms: it may have taken effect`,
  );
}

function unfinishedWrite(): NineError {
  return new NineError(
    "EIO",
    "The write did not finish before the server was swapped: it may have taken effect, and was not sent again",
  );
}

/** The reply with bytes of its own. */
function ownReply<K extends TName>(reply: Message<ReplyOf<K>>): Message<ReplyOf<K>> {
  const { data } = reply as { data?: unknown };
  return data instanceof Uint8Array ? { ...reply, data: data.slice() } : reply;
}

/** The error for a request whose connection is gone. */
function lost(reason: NineError): NineError {
  return new NineError("ECONNRESET", `The connection to the server is lost: ${reason.message}`);
}
