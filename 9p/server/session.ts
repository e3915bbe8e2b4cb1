import { type Codec, codecOf, typeName } from "../wire/codec.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { withoutMiddle } from "../../lib/text/without_middle.ts";
import { ALLOW_STALE_SUFFIX, MAX_READ_SUFFIX } from "../address.ts";
import { errorText, isPlan9Kernel, plan9ErrorText } from "../error_text.ts";
import { phraseOf } from "../phrases.ts";
import type { Dialect } from "../wire/field.ts";
import { type Condition, CONDITIONAL } from "../wire/leases.ts";
import {
  type Body,
  type Message,
  type MessageName,
  MESSAGES,
  type RName,
  type TName,
} from "../wire/messages.ts";
import type { Reader } from "../wire/reader.ts";
import type { GateQueue, Job } from "./accounts.ts";
import type { Engine } from "./engine.ts";
import { Fid, NOT_OPEN_YET } from "./fid.ts";
import type { FileServer, MaybePromise, User } from "./file_server.ts";
import { fidOf, GatedRequest } from "./gated_request.ts";
import { HARMLESS } from "./harmless.ts";
import type { NinePFuseRules } from "./ninepfuse_rules.ts";
import type { Outlet } from "./outlet.ts";
import { replyLerror, serverReasonFor } from "./reply_lerror.ts";
import { Request } from "./request.ts";
import { FLUSHED_READ_MS, isCancellation, keepLateRead } from "./late_read.ts";

/** A request with all of its session, as a handler gets it. */
export type SessionRequest = Request<Session>;

/** Answers one message: writes the reply itself, now or later, or throws. */
export type Handler<K extends MessageName> = (
  session: Session,
  message: Message<K>,
  request: SessionRequest,
) => MaybePromise<void>;
export type Handlers<K extends TName> = { readonly [Name in K]: Handler<Name> };

/** The handlers of each dialect, by the type numbers of its requests. */
export type HandlerTables = Readonly<Record<Dialect, readonly (Handler<never> | undefined)[]>>;

/** The settings that a listening socket applies to its sessions. */
export interface Listener {
  /** For messages and events: `unix!/run/…/9p`, `tcp!127.0.0.1!5640`. */
  readonly address: string;
  /** The user of a session that claims this name and number (`nUname` is ~0 if none was given), or EPERM. */
  identify(uname: string, nUname: number): User;
  /** Renaming onto an existing name by wstat is an error, as the manual says, instead of replacing it (rule R34). */
  readonly strict: boolean;
  /** The reason to send with an error in 9P2000.L. Only for a connection whose client is known to be Lux9's. */
  explain?(thrown: unknown): string;
  /** Its client sends the flags of 9P2000 in 9P2000.L too (../flags_in_mode.ts). */
  readonly takesFlags?: boolean;
  /** For a connection from another node: answers the messages by which that node caches this tree. */
  serveLeases?(session: Session): LeaseServer;
}

/** Answers one session's messages of `LEASES_VERSION`. `look` and `news` write their own replies. */
export interface LeaseServer {
  look(message: Message<"Tlook">, request: SessionRequest): Promise<void>;
  news(message: Message<"Tnews">, request: SessionRequest): Promise<void>;
  holds(condition: Condition, request: SessionRequest): Promise<boolean>;
  close(): void;
}

/** Requests of one session that may be under way at once; a pipelining client has some dozens. */
const WAITING_MAX = 1024;
/** Always accepted, because these requests end others. */
const ENDING: ReadonlySet<string> = new Set(["Tversion", "Tflush", "Tclunk"]);

/** Bytes that the attribute fids of one session may hold. */
const ATTRIBUTE_BYTES_MAX = 4 * 1024 * 1024;

/** Length limits for an error's path and reason, which may both hold names chosen by a client. A reason may also quote a translator's error. */
const ERROR_PATH_CHARS_MAX = 4096;
const REASON_CHARS_MAX = 20_000;

/**
 * The error for a request that was pipelined behind a failed or unfinished walk. It is not logged, because
 * the walk reports the cause.
 */
const NOT_WALKED = new NineError("EBADF", "The walk to the fid has failed, or is still under way");
/** Not logged either: the client goes on to check the names by itself. */
const NOT_MET = new NineError("ESTALE", "A name leads to another file than the client expects");

/**
 * The server's state for one client: its dialect, its fids and its requests in progress. A Tversion resets
 * all three (rule R01).
 *
 * Start at `receive`, which decodes a request and calls its handler in `dialects/`. Most handlers reply
 * before they return. One that returns a promise is remembered by its tag, so that Tflush can cancel it. The
 * gate, which enforces limits and scheduling, may hold a request before its handler runs.
 */
export class Session {
  static #count = 0;
  /** Unique among the sessions of this process. */
  readonly id = ++Session.#count;
  dialect: Dialect | undefined;
  msize: number;
  /** Whether the client is Plan 9's kernel. Undefined until its first Tattach. */
  isPlan9: boolean | undefined;
  /** Set if the client is 9pfuse, which needs rules of its own. */
  ninePFuse: NinePFuseRules<SessionRequest> | undefined;
  /** Whether the client is `lux9 mount --allow-stale`, which takes answers about other nodes' files that are a second old. */
  allowsStale = false;
  codec: Codec = codecOf("9P2000");
  readonly fids = new Map<number, Fid>();
  /** The bytes held by fids that read or write extended attributes. */
  attributeBytes = 0;
  /** Bytes of asynchronous writes in progress. */
  writingBytes = 0;
  /** Requests that wait for a lock. */
  lockWaits = 0;
  /** Since when the client is absent from its resumable stream, by `performance`. */
  absentSinceMs: number | undefined;
  /** The newfid of the last walk, until it is bound. */
  unboundFid: number | undefined;
  /** See `Client.askForFarewell`. */
  takesFarewell = false;
  /** See `Client.askForReasons`. */
  takesReasons = false;
  /** Set if the client is a node that caches this tree. */
  leases: LeaseServer | undefined;
  readonly server: FileServer;
  readonly #handlers: HandlerTables;
  #errorReplies = 0;
  /** The Tif that the next request belongs to, and its size. */
  #prefix: { readonly conditions: readonly Condition[]; readonly size: number } | undefined;
  /** Requests that are under way, and those that the gate holds. */
  readonly #waiting = new Map<number, Request>();
  /** Made when the first request goes through the gate. */
  #queue: GateQueue | undefined;
  /** The closes in progress, of fids that have already left the table. */
  readonly #closing = new Set<Promise<void>>();

  constructor(
    readonly engine: Engine,
    readonly listener: Listener,
    readonly outlet: Outlet,
    handlers: HandlerTables,
  ) {
    this.#handlers = handlers;
    this.server = engine.server;
    this.msize = engine.msizeFirst;
  }

  /** Notes which client has sent a Tattach. `ninePFuse` is given if that is 9pfuse. */
  noteClient(fid: number, aname: string, ninePFuse: NinePFuseRules<SessionRequest> | undefined): void {
    this.ninePFuse = ninePFuse;
    this.allowsStale = aname.endsWith(
      ALLOW_STALE_SUFFIX + (this.ninePFuse?.hasMaxRead ? MAX_READ_SUFFIX : ""),
    );
    this.isPlan9 ??= isPlan9Kernel(this.msize, fid);
  }

  /** For how long the client has been absent. */
  get silentMs(): number {
    return this.absentSinceMs === undefined ? 0 : performance.now() - this.absentSinceMs;
  }

  get is9pfuse(): boolean {
    return this.ninePFuse !== undefined;
  }

  /** Handles one message, whose body is the rest of `from`. A failure becomes an error reply. */
  receive(type: number, tag: number, from: Reader): void {
    const request = new Request(this, tag, typeName(type));
    try {
      const result = this.#dispatch(request, type, from);
      if (result instanceof Promise) this.#wait(request, result);
    } catch (thrown) {
      this.fail(request, thrown);
    }
  }

  /** Decodes and validates a request, and passes it to the gate or straight to its handler. */
  #dispatch(request: SessionRequest, type: number, from: Reader): MaybePromise<void> {
    const prefix = this.#prefix;
    // If a Tif is refused below, its request must fail too.
    this.#prefix = type === MESSAGES.Tif.type && this.leases ? { conditions: [], size: 0 } : undefined;
    request.conditions = prefix?.conditions;
    // A request is settled a few microtasks after its reply, and a quick client has used the tag again by then.
    const earlier = this.#waiting.get(request.tag);
    if (earlier?.dropped) this.#waiting.delete(request.tag);
    else if (earlier) {
      throw new NineError("EINVAL", `Tag ${request.tag} is in flight already: wait for its reply`);
    }
    const size = from.left + (prefix?.size ?? 0);
    const message = this.codec.decode(type, request.tag, from);
    if (message === undefined || (type & 1) === 1) {
      throw new NineError(
        "EOPNOTSUPP",
        `${typeName(type)} is not a request of ${this.dialect ?? "a client before Tversion"}`,
      );
    }
    if (from.malformed || from.left > 0) {
      throw new NineError(
        "EPROTO",
        `A malformed ${message.kind}: ${from.left} bytes are left, or a field ends too early`,
      );
    }
    if (this.dialect === undefined && message.kind !== "Tversion") {
      throw new NineError("EPROTO", `${message.kind} before Tversion: a session starts with Tversion`);
    }
    if (prefix && !CONDITIONAL.has(message.kind)) {
      throw new NineError("EINVAL", `A ${message.kind} after a Tif; allowed: ${[...CONDITIONAL].join(", ")}`);
    }
    if (message.kind === "Tif") {
      this.#prefix = { conditions: message.conditions, size };
      return;
    }
    const { gate } = this.engine.accounts;
    const number = gate && fidOf(message);
    if (number !== undefined) {
      const fid = this.fids.get(number);
      if (fid === undefined || fid.account !== gate!.lone) {
        return (this.#queue ??= gate!.queue(this.outlet)).submit(
          new GatedRequest(request, message, size, fid),
        );
      }
    }
    return this.#handle(request, type, message, this.#waiting.size);
  }

  /** Runs the request's handler. `others` is the number of other requests whose tags are in use. */
  #handle(request: SessionRequest, type: number, message: Message, others: number): MaybePromise<void> {
    const underWay = others - (this.#queue?.size ?? 0);
    if (underWay >= WAITING_MAX && !ENDING.has(message.kind)) {
      throw new NineError(
        "ENOBUFS",
        `${underWay} requests of the session are under way; the limit is ${WAITING_MAX}: flush some`,
      );
    }
    const handler = this.#handlers[this.codec.dialect][type]!;
    if (!request.conditions) return handler(this, message as never, request);
    return this.#check(request.conditions, request).then(() => handler(this, message as never, request));
  }

  /** Runs in the request's own turn, so that the gate schedules the walks, and the change follows them at once. */
  async #check(conditions: readonly Condition[], request: SessionRequest): Promise<void> {
    const results = await Promise.all(conditions.map((one) => this.leases!.holds(one, request)));
    if (request.dropped || request.flushed) {
      throw new NineError("EINTR", `The ${request.name} was cancelled before it began`);
    }
    if (results.length === 0 || results.includes(false)) throw NOT_MET;
  }

  /** Called by the gate when it delays a request. The tag stays in use, and the request can be flushed. */
  hold(request: Request, job: Job): void {
    request.heldAs = job;
    this.#waiting.set(request.tag, request);
  }

  /** Called by the gate when a request may run. */
  start(request: SessionRequest, message: Message): void {
    const others = this.#waiting.size - (request.heldAs ? 1 : 0);
    request.heldAs = undefined;
    try {
      const result = this.#handle(request, MESSAGES[message.kind].type, message, others);
      if (result instanceof Promise) return this.#wait(request, result);
    } catch (thrown) {
      this.fail(request, thrown);
    }
    this.settle(request);
  }

  /** Whether requests of the session have gone through the gate. */
  get isGated(): boolean {
    return this.#queue !== undefined;
  }

  /**
   * Applies backpressure. Returns undefined if the gate has room for a message of this type with the body
   * `from`, and otherwise a promise after which to ask again.
   */
  room(type: number, from: Reader): Promise<void> | undefined {
    if (type === MESSAGES.Tflush.type || type === MESSAGES.Tversion.type) return undefined;
    const size = type === MESSAGES.Tclunk.type ? 0 : from.left;
    return this.#queue?.room(this.fids.get(from.u32())?.account, size);
  }

  /** Tracks a request whose handler has returned a promise, until that settles. */
  #wait(request: Request, result: Promise<void>): void {
    this.#waiting.set(request.tag, request);
    result.catch((thrown) => {
      // A flushed request that was given up without effect has no reply at all (rule R30). Any other reason
      // is reported.
      const isGivenUp = request.consuming ? isCancellation(thrown) : !(thrown instanceof NineError);
      if (!request.flushed || !isGivenUp) this.fail(request, thrown);
    }).finally(() => this.settle(request));
  }

  /** Frees the tag of a request that has had its reply, or will never have one. */
  settle(request: Request): void {
    if (this.#waiting.get(request.tag) === request) this.#waiting.delete(request.tag);
    request.done();
    this.outlet.kick();
  }

  /** Whether a request with effects is in progress. Harmless ones do not count, as they may never end. */
  get isBusy(): boolean {
    return [...this.#waiting.values()].some(({ name }) => !HARMLESS.has(name));
  }

  /** The request with that tag that is under way. */
  waiting(tag: number): Request | undefined {
    return this.#waiting.get(tag);
  }

  /** Ends a request that its client does not want any more (rules R30 to R32). */
  flush(request: Request): void {
    if (request.flushed && request.consuming) return;
    request.flushed = true;
    request.abort();
    const { consuming } = request;
    if (consuming) {
      const timer = setTimeout(() => {
        keepLateRead(consuming.fid, consuming);
        request.dropped = true;
        this.settle(request);
      }, FLUSHED_READ_MS);
      request.onDone(() => clearTimeout(timer));
    } else if (request.heldAs ? this.#queue!.cancel(request.heldAs) : HARMLESS.has(request.name)) {
      request.dropped = true;
      this.settle(request);
    }
  }

  /** Encodes a reply into the outgoing buffer. If that fails, no part of it stays there. */
  send<K extends RName>(name: K, tag: number, body: Body<K>): void {
    const out = this.outlet.out;
    const start = out.length;
    try {
      this.codec.encode(out, name, tag, body);
      if (out.length - start > this.msize) {
        throw new NineError(
          "EMSGSIZE",
          `${name} would take ${out.length - start} bytes, msize is ${this.msize}`,
        );
      }
    } catch (thrown) {
      out.cancel(start);
      throw thrown;
    }
  }

  /** Logs a request's error, and replies with it in the form of the session's dialect. */
  fail(request: Request, thrown: unknown): void {
    const errno = errnoOf(thrown);
    // The client has gone or clunked the fid, so the interruption is expected and not logged.
    if (request.dropped && errno === Errno.EINTR) return;
    const reply = request.dropped ? undefined : { session: this, number: ++this.#errorReplies };
    if (thrown !== NOT_WALKED && thrown !== NOT_OPEN_YET && thrown !== NOT_MET) {
      this.engine.report({
        reply,
        user: request.user,
        request: request.name,
        path: truncate(request.path),
        errno,
        reason: withoutMiddle(reasonOf(thrown), REASON_CHARS_MAX),
        thrown,
      });
    }
    if (this.dialect === "9P2000.L") {
      const reason = request.dropped ? undefined : this.#reasonToSend(request.user, thrown);
      replyLerror(request, errno, reason, this.outlet.out, this.msize);
    } else request.reply("Rerror", { ename: this.#errorText(errno, request), errno });
  }

  /** Undefined unless the client takes reasons. A node that asks for leases always does. */
  #reasonToSend(user: User, thrown: unknown): string | undefined {
    if (this.listener.explain) return this.listener.explain(thrown);
    return this.takesReasons || this.leases ? serverReasonFor(user, thrown) : undefined;
  }

  #errorText(errno: number, request: Request): string {
    if (this.dialect !== "9P2000") return phraseOf(errno);
    if (this.ninePFuse) return this.ninePFuse.errorText(errno);
    return this.isPlan9 ? plan9ErrorText(errno, request.name) : errorText(errno);
  }

  /** The fid of that number, or EBADF. The request acts as its user from now on. */
  fid(number: number, request: Request): Fid {
    const fid = this.fids.get(number);
    if (!fid) {
      if (number === this.unboundFid) throw NOT_WALKED;
      throw new NineError("EBADF", `Fid ${number} does not exist: it was never walked to, or was clunked`);
    }
    request.on(fid);
    return fid;
  }

  /** Creates a fid for a node. Throws EINTR if the session has ended since the request began. */
  bind(number: number, node: unknown, root: unknown, user: User, request: Request): Fid {
    if (request.dropped) {
      throw new NineError("EINTR", `The session ended while its ${request.name} was under way`);
    }
    this.checkFree(number);
    this.engine.countFid(user, this.fids.size);
    const fid = new Fid(node, root, user, this.engine.accounts.of(user.name));
    this.fids.set(number, fid);
    if (number === this.unboundFid) this.unboundFid = undefined;
    this.server.hold?.(node);
    return fid;
  }

  /** Points a fid to another node. Throws EBADF if it was opened, clunked or reused meanwhile. */
  rebind(number: number, fid: Fid, node: unknown, request: Request): Fid {
    this.checkIdle(number, fid, request);
    const others = [...fid.pending].filter((pending) => pending !== request);
    // The old fid counts against the limit until its other requests have ended.
    if (others.length > 0) this.engine.countFid(fid.user, this.fids.size);
    const next = new Fid(node, fid.root, fid.user, fid.account);
    this.server.hold?.(node);
    this.fids.set(number, next);
    if (others.length === 0) {
      this.server.drop?.(fid.node);
      if (fid.link !== undefined) this.server.drop?.(fid.link);
    } else {
      // One of those requests may still be opening the old node.
      const ended = others.map((pending) => new Promise<void>((done) => pending.onDone(done)));
      this.#close(Promise.all(ended).then(() => this.engine.close(fid, request)));
    }
    return next;
  }

  /** Throws unless the fid is still what it was when the request began: an idle fid of that number. */
  checkIdle(number: number, fid: Fid, request: Request): void {
    if (this.fids.get(number) === fid && fid.use.kind === "idle" && !request.dropped) return;
    throw new NineError(
      "EBADF",
      `Fid ${number} was clunked or opened, or its ${request.name} flushed, while that was under way`,
    );
  }

  checkFree(number: number): void {
    if (this.fids.has(number)) {
      throw new NineError("EBADF", `Fid ${number} is in use: clunk it first or take another`);
    }
  }

  /** Counts the bytes of an extended attribute against the session's limit, or throws ENOBUFS. */
  holdAttribute(bytes: number): void {
    const held = this.attributeBytes + bytes;
    if (held > ATTRIBUTE_BYTES_MAX) {
      throw new NineError(
        "ENOBUFS",
        `The open attributes have ${held} bytes; the limit is ${ATTRIBUTE_BYTES_MAX}: clunk some`,
      );
    }
    this.attributeBytes = held;
  }

  /** Removes a fid from the table, and closes its file once the requests on it have ended. */
  release(number: number, fid: Fid, request: Request): MaybePromise<void> {
    // Another request, such as a Tclunk that overtook a Tremove, was faster.
    if (this.fids.get(number) !== fid) return;
    this.fids.delete(number);
    if (fid.pending.size === 0) return this.engine.close(fid, request);
    const ended = [...fid.pending].map((pending) => new Promise<void>((done) => pending.onDone(done)));
    for (const pending of [...fid.pending]) this.#interrupt(pending);
    return Promise.all(ended).then(() => this.engine.close(fid, request));
  }

  /** Ends a request whose fid is going away: it still gets a reply. */
  #interrupt(request: Request): void {
    request.abort();
    if (!HARMLESS.has(request.name)) return;
    this.fail(request, new NineError("EINTR", `The fid was clunked while its ${request.name} was waiting`));
    request.dropped = true;
    this.settle(request);
  }

  /** Keeps the fid's handle open until the request has ended. */
  during<T>(fid: Fid, request: Request, result: MaybePromise<T>): MaybePromise<T> {
    if (!(result instanceof Promise)) return result;
    fid.pending.add(request);
    request.onDone(() => fid.pending.delete(request));
    return result;
  }

  /** Aborts everything and frees every fid, with its locks and handles; no reply goes out any more. */
  reset(): void {
    this.leases?.close();
    this.leases = undefined;
    this.#queue?.clear();
    for (const request of this.#waiting.values()) {
      request.dropped = true;
      request.abort();
    }
    for (const [number, fid] of [...this.fids]) {
      // One for each: the fids of one connection may belong to several users.
      const request = new Request(this, 0, "Tclunk");
      request.dropped = true;
      request.on(fid);
      try {
        const result = this.release(number, fid, request);
        if (result instanceof Promise) this.#close(result, (thrown) => this.fail(request, thrown));
      } catch (thrown) {
        this.fail(request, thrown);
      }
    }
    // Requests that never end on their own hold their fids: they count as ended.
    for (const waiting of this.#waiting.values()) {
      if (waiting.heldAs || HARMLESS.has(waiting.name)) waiting.done();
    }
    this.#waiting.clear();
    this.fids.clear();
  }

  #close(result: Promise<void>, failed = (thrown: unknown) => this.engine.reportQuiet(thrown)): void {
    const closing = result.catch(failed).finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
  }

  /** Resolves when everything that the session had open is closed. */
  async closed(): Promise<void> {
    await Promise.all(this.#closing);
  }
}

function truncate<T extends string | undefined>(text: T): T | string {
  return text === undefined || text.length <= ERROR_PATH_CHARS_MAX
    ? text
    : `${text.slice(0, ERROR_PATH_CHARS_MAX)}…`;
}
