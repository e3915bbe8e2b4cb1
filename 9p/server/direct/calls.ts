import type { Engine } from "../engine.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { Call, Later, User } from "../file_server.ts";
import { pathOf } from "../request.ts";
import { isHarmless } from "../session.ts";

/** What a call is about, for the log. `request` is the 9P message that would do the same. */
export interface Subject {
  readonly request: string;
  readonly node?: unknown;
  readonly name?: string;
  /** The open file that must not be closed before the call has ended. */
  readonly open?: object;
}

class SessionCall implements Call {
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
  readonly #pending = new Set<Pending>();

  constructor(readonly engine: Engine, readonly user: User) {}

  /** Does `act` as the session's user, until `by` is aborted. A failure is always a rejected Promise, as from a remote tree. */
  run<T>(subject: Subject, by: Pick<Call, "signal">, act: (call: Call) => Later<T>): Later<T> {
    if (this.#hasEnded) return Promise.reject(new NineError("ENOTCONN", "The session has ended"));
    const call = new SessionCall(this.user, this, ++this.#lastTag);
    try {
      const later = act(call);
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
  async end(): Promise<Call> {
    this.#hasEnded = true;
    await interrupted([...this.#pending]);
    return Object.assign(new SessionCall(this.user, this), { dropped: true });
  }

  async #wait<T>(subject: Subject, signal: AbortSignal, call: SessionCall, later: Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    later.then(resolve, reject);
    let isInterrupted = false;
    const interrupt = () => {
      isInterrupted = true;
      call.abort();
      // What leaves nothing behind is not waited for (rule R30).
      if (isHarmless(subject.request)) reject();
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
      signal.removeEventListener("abort", interrupt);
      this.#pending.delete(pending);
    }
  }

  #reported({ request, node, name }: Subject, thrown: unknown): unknown {
    const { engine, user } = this;
    const path = node === undefined
      ? undefined
      : pathOf(engine.server, node, name === undefined ? [] : [name]);
    engine.report({ user, request, path, errno: errnoOf(thrown), reason: reasonOf(thrown), thrown });
    return thrown;
  }
}

function interrupted(calls: readonly Pending[]): Promise<unknown> {
  for (const { interrupt } of calls) interrupt();
  return Promise.all(calls.map(({ ended }) => ended));
}
