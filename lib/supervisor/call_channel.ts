import {
  errnoOf,
  type ErrorKind,
  errorKindOf,
  NineError,
  reasonOf,
  SpecificError,
  withoutStack,
} from "../../os/mod.ts";
import { onAbort } from "../async/or_aborted.ts";

/** A call of a method in the other isolate. */
export interface MethodCall {
  /** Names the object, where one end serves several. Otherwise it is empty. */
  readonly target: string;
  readonly method: string;
  readonly args: readonly unknown[];
}

/** The messages of a `CallChannel`. Their `kind` tells them from other messages on the same port. */
export type CallMessage =
  & { readonly kind: "call"; readonly id: number }
  & (
    | { readonly step: "request"; readonly hasSignal: boolean } & MethodCall
    | { readonly step: "cancel" }
    | { readonly step: "result"; readonly value: unknown }
    | {
      readonly step: "error";
      readonly errno: number;
      readonly reason: string;
      readonly errorKind?: ErrorKind;
    }
  );

/** The methods of an object in the other isolate. */
export type Remote<T> = {
  readonly [M in keyof T]: T[M] extends (...args: infer A) => infer R ? (...args: A) => Promise<Awaited<R>>
    : never;
};

export interface CallChannelOptions {
  /** Sends a message to the other end, which must pass it to `receive`. */
  post(message: CallMessage, transfer: Transferable[]): void;
  /** Runs a call from the other end, usually by `invoke`. An end that only makes calls needs none. */
  serve?(call: MethodCall): unknown;
  /** The buffers and ports in an outgoing call to transfer instead of copying. This end loses them. */
  argumentTransfers?(call: MethodCall): Transferable[];
  /** The same for the result of a call that this end has served. */
  resultTransfers?(value: unknown, call: MethodCall): Transferable[];
  /** Releases a result, such as a port, that arrives after its call was cancelled or failed. */
  onLateResult?(value: unknown): void;
}

/**
 * One end of the remote procedure calls between the main isolate and a Worker. Each end can call the other.
 *
 * - Calls start in the order in which they were made, and may finish in any order.
 * - An exception reaches the caller as a `NineError` with the same errno, message and `ErrorKind`.
 * - An `AbortSignal` as the last argument cancels the call. The caller gets the signal's reason at once, and
 *   the method gets a signal of its own isolate, which aborts too.
 * - The Worker's owner calls `close` when the Worker has exited, so that no caller waits for ever.
 */
export class CallChannel {
  readonly #options: CallChannelOptions;
  /** The outgoing calls that have no answer yet, by id. */
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>();
  /** The incoming calls that are running and can be cancelled, by id. */
  readonly #cancellable = new Map<number, AbortController>();
  #lastId = 0;
  #closeError: Error | undefined;

  constructor(options: CallChannelOptions) {
    this.#options = options;
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  /** A typed proxy for an object that the other end serves. */
  remote<T>(target = ""): Remote<T> {
    return new Proxy({} as Remote<T>, {
      // With a method `then`, `await` would take the proxy for a promise.
      get: (_, method: string) =>
        method === "then" ? undefined : (...args: unknown[]) => this.#call({ target, method, args }),
    });
  }

  /** Handles a message from the other end. */
  receive(message: CallMessage): void {
    if (message.step === "request") {
      void this.#answer(message);
    } else if (message.step === "cancel") {
      this.#cancellable.get(message.id)?.abort();
      this.#cancellable.delete(message.id);
    } else if (message.step === "error") {
      const { errno, reason, errorKind } = message;
      const error = errorKind ? new SpecificError(errno, reason, errorKind) : withoutStack(errno, reason);
      this.#takePending(message.id)?.reject(error);
    } else {
      const answer = this.#takePending(message.id);
      if (answer) answer.resolve(message.value);
      else this.#options.onLateResult?.(message.value);
    }
  }

  /** Rejects the pending calls, but allows new ones. This is for a `post` that leads to the next Worker. */
  failPending(error: Error): void {
    for (const answer of this.#pending.values()) answer.reject(error);
    this.#pending.clear();
  }

  /** Rejects the pending calls and all later ones. Incoming calls are cancelled, and get no answer. */
  close(error: Error): void {
    this.#closeError ??= error;
    this.failPending(error);
    for (const controller of this.#cancellable.values()) controller.abort(error);
  }

  #call(call: MethodCall): Promise<unknown> {
    const id = ++this.#lastId;
    const last = call.args.at(-1);
    return last instanceof AbortSignal
      ? this.#requestCancellable(id, { ...call, args: call.args.slice(0, -1) }, last)
      : this.#request(id, call, false);
  }

  async #requestCancellable(id: number, call: MethodCall, signal: AbortSignal): Promise<unknown> {
    signal.throwIfAborted();
    using _listener = onAbort(signal, () => {
      this.#takePending(id)?.reject(signal.reason);
      this.#post({ kind: "call", step: "cancel", id });
    });
    return await this.#request(id, call, true);
  }

  #request(id: number, call: MethodCall, hasSignal: boolean): Promise<unknown> {
    if (this.#closeError) return Promise.reject(this.#closeError);
    const answer = Promise.withResolvers<unknown>();
    this.#pending.set(id, answer);
    try {
      const transfer = this.#options.argumentTransfers?.(call);
      this.#post({ kind: "call", step: "request", id, hasSignal, ...call }, transfer);
    } catch (thrown) {
      // An argument cannot be cloned.
      this.#takePending(id)?.reject(thrown);
    }
    return answer.promise;
  }

  async #answer(request: CallMessage & { step: "request" }): Promise<void> {
    const { serve, resultTransfers } = this.#options;
    const { id } = request;
    let call: MethodCall = request;
    if (request.hasSignal) {
      const controller = new AbortController();
      this.#cancellable.set(id, controller);
      call = { ...call, args: [...call.args, controller.signal] };
    }
    try {
      if (serve === undefined) throw noSuchMethod(call);
      const value = await serve(call);
      this.#post({ kind: "call", step: "result", id, value }, resultTransfers?.(value, call));
    } catch (thrown) {
      this.#post({
        kind: "call",
        step: "error",
        id,
        errno: errnoOf(thrown),
        reason: reasonOf(thrown),
        errorKind: errorKindOf(thrown),
      });
    } finally {
      this.#cancellable.delete(id);
    }
  }

  #takePending(id: number): PromiseWithResolvers<unknown> | undefined {
    const answer = this.#pending.get(id);
    this.#pending.delete(id);
    return answer;
  }

  #post(message: CallMessage, transfer: Transferable[] = []): void {
    if (!this.#closeError) this.#options.post(message, transfer);
  }
}

/** Runs the method of `object` that the call names. */
export function invoke(object: object, call: MethodCall): unknown {
  const method = Reflect.get(object, call.method);
  if (typeof method !== "function") throw noSuchMethod(call);
  return Reflect.apply(method, object, call.args);
}

function noSuchMethod({ method }: MethodCall): NineError {
  return new NineError("ENOSYS", `The other isolate serves no method ${method}`);
}
