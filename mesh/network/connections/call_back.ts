import { randomBytes } from "node:crypto";
import type { MemberStream } from "../tls/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { onAbort } from "../../../lib/async/or_aborted.ts";
import type { Key } from "./types.ts";

interface PendingCallBack {
  readonly key: Key;
  readonly answered: PromiseWithResolvers<MemberStream>;
}

/**
 * Streams to a member that can dial this node but cannot be dialled, as behind NAT: it is asked over the link to dial
 * back.
 */
export class CallBacks {
  readonly #calls = new Map<string, PendingCallBack>();

  /** `call` sends the request. Throws EHOSTUNREACH if the member declines, and the reason of `signal`. */
  async ask(key: Key, call: (id: string) => void, signal: AbortSignal): Promise<MemberStream> {
    signal.throwIfAborted();
    const id = randomBytes(16).toString("hex");
    const answered = Promise.withResolvers<MemberStream>();
    using _listener = onAbort(signal, () => answered.reject(signal.reason));
    this.#calls.set(id, { key, answered });
    try {
      call(id);
      return await answered.promise;
    } finally {
      this.#calls.delete(id);
    }
  }

  isAwaited(key: Key, id: string): boolean {
    return this.#calls.get(id)?.key === key;
  }

  answer(key: Key, id: string, stream: MemberStream): void {
    if (this.isAwaited(key, id)) this.#calls.get(id)!.answered.resolve(stream);
    else stream.close();
  }

  decline(key: Key, id: string, reason: string): void {
    if (!this.isAwaited(key, id)) return;
    this.#calls.get(id)!.answered.reject(new NineError("EHOSTUNREACH", `It cannot call back: ${reason}`));
  }
}
