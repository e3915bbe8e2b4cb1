import { errnoOf, NineError, reasonOf, withoutStack } from "../../../os/mod.ts";

export type CallMessage =
  | { readonly id: number; readonly target: string; readonly method: string; readonly args: unknown[] }
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly errno: number; readonly message: string };

/** The methods of an object on the other side of a Worker's channel. */
export type Remote<T> = {
  readonly [M in keyof T]: T[M] extends (...args: infer A) => infer R ? (...args: A) => Promise<Awaited<R>>
    : never;
};

/** One end of the channel between the main isolate and the Worker. Each end calls the other's objects by name. */
export class Calls {
  readonly #post: (message: CallMessage, transfer: Transferable[]) => void;
  readonly #targetOf: (name: string) => object | undefined;
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;
  #failure: NineError | undefined;

  constructor(
    post: (message: CallMessage, transfer: Transferable[]) => void,
    targetOf: (name: string) => object | undefined,
  ) {
    this.#post = post;
    this.#targetOf = targetOf;
  }

  /** Large byte arrays among the arguments and results are handed over, and must not be used afterwards. */
  remote<T>(target: string): Remote<T> {
    return new Proxy({} as Remote<T>, {
      get: (_, method: string) =>
        method === "then" ? undefined : (...args: unknown[]) => this.#call(target, method, args),
    });
  }

  #call(target: string, method: string, args: unknown[]): Promise<unknown> {
    if (this.#failure) return Promise.reject(this.#failure);
    const answer = Promise.withResolvers<unknown>();
    this.#waiting.set(++this.#lastId, answer);
    this.#post({ id: this.#lastId, target, method, args }, buffersOf(args));
    return answer.promise;
  }

  async take(message: CallMessage): Promise<void> {
    const { id } = message;
    if (!("method" in message)) {
      const answer = this.#waiting.get(id);
      this.#waiting.delete(id);
      return "errno" in message
        ? answer?.reject(withoutStack(message.errno, message.message))
        : answer?.resolve(message.value);
    }
    try {
      const target = this.#targetOf(message.target) as
        | Record<string, (...args: unknown[]) => unknown>
        | undefined;
      if (target === undefined) throw new NineError("EBADF", "The folder is not being synced");
      const value = await target[message.method](...message.args);
      this.#post({ id, value }, buffersOf([value].flat()));
    } catch (thrown) {
      this.#post({ id, errno: errnoOf(thrown), message: reasonOf(thrown) }, []);
    }
  }

  /** The other end is gone. */
  fail(error: NineError): void {
    this.#failure = error;
    for (const answer of this.#waiting.values()) answer.reject(error);
    this.#waiting.clear();
  }
}

function buffersOf(values: readonly unknown[]): Transferable[] {
  return values.flatMap((value) =>
    value instanceof Uint8Array && value.length >= 65_536 ? [value.buffer as ArrayBuffer] : []
  );
}
