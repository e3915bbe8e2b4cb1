import type { Account, Gate, GateQueue, Job } from "../accounts.ts";
import type { Engine } from "../engine.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { type MaybePromise, type RequestContext, then, type User } from "../file_server.ts";
import { pathOf } from "../request.ts";
import { isHarmless } from "../harmless.ts";
import { FLUSHED_READ_MS } from "../late_read.ts";

/** A call's subject, for the log. `request` is the 9P message that would do the same. */
export interface Subject {
  readonly request: string;
  readonly node?: unknown;
  readonly name?: string;
  /** The open file that must not be closed before the call has ended. */
  readonly open?: object;
  /** The open file that it closes. */
  readonly closes?: object;
  /** How many bytes it writes, or asks to read. */
  readonly bytes?: number;
  /** Called if a gate holds the call: it must stop using the caller's buffer. */
  readonly keep?: () => void;
  /** Set for a read that may consume. Called with its outcome if it does not end soon after an interruption. */
  readonly onLate?: ((outcome: Promise<unknown>) => void) | undefined;
}

class SessionCall implements RequestContext {
  dropped = false;
  #aborter: AbortController | undefined;

  constructor(readonly user: User, readonly session: object, readonly tag = 0) {}

  /** Made when somebody looks at it: most calls end before that. */
  get signal(): AbortSignal {
    return (this.#aborter ??= new AbortController()).signal;
  }

  abort(): void {
    (this.#aborter ??= new AbortController()).abort();
  }
}

interface Pending {
  readonly subject: Subject;
  readonly tag: number;
  readonly signal: AbortSignal;
  readonly interrupt: () => void;
  /** Never rejects. */
  readonly ended: Promise<unknown>;
}

/** The calls of one direct session: who makes them, which are under way, and why they failed. */
export class Calls {
  #hasEnded = false;
  #lastTag = 0;
  readonly #session: object;
  readonly #pending = new Set<Pending>();
  readonly account: Account;
  #queue: GateQueue | undefined;
  /** For the gate, open files have numbers, so that it keeps a close behind the calls on its file. */
  readonly #fids = new WeakMap<object, number>();

  constructor(readonly engine: Engine, readonly user: User, session?: object) {
    this.#session = session ?? this;
    this.account = engine.accounts.of(user.name);
  }

  /** Does `act` as the session's user, until `by` is aborted. A failure is always a rejected Promise, as from a remote tree. */
  run<T>(
    subject: Subject,
    by: Pick<RequestContext, "signal">,
    act: (call: RequestContext) => MaybePromise<T>,
  ): MaybePromise<T> {
    if (this.#hasEnded) return Promise.reject(new NineError("ENOTCONN", "The session has ended"));
    const call = new SessionCall(this.user, this.#session, ++this.#lastTag);
    try {
      const { gate } = this.engine.accounts;
      const later = gate === undefined || gate.lone === this.account
        ? this.#counted(subject, call, act)
        : this.#gated(gate, subject, call, act);
      return later instanceof Promise ? this.#wait(subject, by.signal, call, later) : later;
    } catch (thrown) {
      return Promise.reject(this.#reported(subject, thrown));
    }
  }

  /** The caller's signal of the call with that tag, while it is under way. */
  signalOf(tag: number): AbortSignal | undefined {
    return this.#pending.values().find((one) => one.tag === tag)?.signal;
  }

  /** Interrupts the calls on an open file. Resolves when they have ended; undefined where there are none. */
  interrupt(open: object): Promise<unknown> | undefined {
    if (this.#pending.size === 0) return undefined;
    return interrupted([...this.#pending].filter(({ subject }) => subject.open === open));
  }

  /** Takes no more calls, and interrupts all. Gives the call with which what is left is closed. */
  async end(): Promise<RequestContext> {
    this.#hasEnded = true;
    await interrupted([...this.#pending]);
    return Object.assign(new SessionCall(this.user, this.#session), { dropped: true });
  }

  #counted<T>(
    { bytes }: Subject,
    call: RequestContext,
    act: (call: RequestContext) => MaybePromise<T>,
  ): MaybePromise<T> {
    this.account.requests++;
    if (bytes === undefined) return act(call);
    return then(act(call), (result) => {
      this.account.bytes += bytesOf(result);
      return result;
    });
  }

  /** The result is there at once if the gate does not hold the call and the server answers at once. */
  #gated<T>(
    gate: Gate,
    subject: Subject,
    call: SessionCall,
    act: (call: RequestContext) => MaybePromise<T>,
  ): MaybePromise<T> {
    const queue = this.#queue ??= gate.queue({ deliver: () => undefined });
    const { request: name, bytes = 0 } = subject;
    const file = subject.open ?? subject.closes;
    if (file && !this.#fids.has(file)) this.#fids.set(file, call.tag);
    const fids = file ? [this.#fids.get(file)!] : [];
    let result: MaybePromise<T> | undefined;
    let held: PromiseWithResolvers<T> | undefined;
    const job: Job = {
      name,
      user: this.user,
      account: this.account,
      fids,
      bytes,
      size: subject.keep ? bytes : 0,
      path: () => this.#pathOf(subject),
      keep() {
        subject.keep?.();
        const { promise, reject } = held = Promise.withResolvers<T>();
        result = promise;
        // A file is closed whatever happens.
        if (!subject.closes) call.signal.addEventListener("abort", () => queue.cancel(job) && reject());
      },
      start: (onEnd) => {
        try {
          result = this.#counted(subject, call, act);
        } catch (thrown) {
          result = Promise.reject(thrown);
        }
        const end = (value: T) => onEnd(bytes > 0 ? bytesOf(value) : 0);
        if (result instanceof Promise) result.then(end, () => onEnd(0));
        else end(result);
        held?.resolve(result);
      },
    };
    queue.submit(job);
    return result as MaybePromise<T>;
  }

  async #wait<T>(subject: Subject, signal: AbortSignal, call: SessionCall, later: Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    later.then(resolve, reject);
    let isInterrupted = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const interrupt = () => {
      isInterrupted = true;
      call.abort();
      if (subject.onLate) {
        timer ??= setTimeout(() => {
          subject.onLate!(later);
          reject();
        }, FLUSHED_READ_MS);
      } else if (isHarmless(subject.request)) {
        // A request without effects is not waited for (rule R30).
        reject();
      }
    };
    const pending = { subject, tag: call.tag, signal, interrupt, ended: promise.catch(() => {}) };
    this.#pending.add(pending);
    signal.addEventListener("abort", interrupt);
    if (signal.aborted) interrupt();
    try {
      return await promise;
    } catch (thrown) {
      const isGivenUp = isInterrupted && (!(thrown instanceof NineError) || thrown.errno === Errno.EINTR);
      throw isGivenUp ? new NineError("EINTR", "The call was interrupted") : this.#reported(subject, thrown);
    } finally {
      if (timer !== undefined) clearTimeout(timer);
      signal.removeEventListener("abort", interrupt);
      this.#pending.delete(pending);
    }
  }

  #pathOf({ node, name }: Subject): string | undefined {
    return node === undefined
      ? undefined
      : pathOf(this.engine.server, node, name === undefined ? [] : [name]);
  }

  #reported(subject: Subject, thrown: unknown): unknown {
    const { engine, user } = this;
    const { request } = subject;
    const path = this.#pathOf(subject);
    engine.report({ user, request, path, errno: errnoOf(thrown), reason: reasonOf(thrown), thrown });
    return thrown;
  }
}

/** A read or a write gives a count, or the bytes. */
function bytesOf(result: unknown): number {
  return result instanceof Uint8Array ? result.byteLength : result as number;
}

function interrupted(calls: readonly Pending[]): Promise<unknown> {
  for (const { interrupt } of calls) interrupt();
  return Promise.all(calls.map(({ ended }) => ended));
}
