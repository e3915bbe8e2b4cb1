import { BORROW_KEYS_MAX, type MountAnswer, type MountQuestion } from "../../9p/client_only.ts";
import { NineError, type RequestContext } from "../../9p/mod.ts";
import type { Events } from "../events.ts";

/** How long a mount has to say whose request it is. One that hangs must not hold the request for ever. */
const ANSWER_MS = 5000;
const UNANSWERED: Omit<MountAnswer, "tag"> = { keys: [], waits: true };

interface Asked {
  readonly question: MountQuestion;
  answer(answer: Omit<MountAnswer, "tag">): void;
}

/** A mount's end of the questions. */
export interface MountListener {
  ask(question: MountQuestion): void;
  /** Nothing is borrowed any more. */
  end(): void;
}

/** Knows which requests act for the holder of a borrow. A session shows its keys once; a mount is asked about each request. */
export class Callers {
  /** By session, by call, or by open file. */
  readonly #keys = new WeakMap<object, readonly string[]>();
  readonly #listeners = new Map<object, MountListener>();
  /** Open questions, by session. */
  readonly #asked = new WeakMap<object, Set<Asked>>();

  constructor(readonly events: Events) {}

  /** From now on the caller's session acts for the holders of these keys. */
  join({ session }: RequestContext, keys: readonly string[]): void {
    if (!session || keys.length > BORROW_KEYS_MAX) {
      throw new NineError("EINVAL", `${keys.length} keys; a session may show up to ${BORROW_KEYS_MAX}`);
    }
    if (this.events.isCaching(session)) {
      throw new NineError("EINVAL", "A mount serves many programs: set LUX9_BORROW in the program instead");
    }
    this.#keys.set(session, keys);
  }

  keysOf(call: RequestContext, handle?: object): readonly string[] {
    return [call.session, call, handle].flatMap((one) => one && this.#keys.get(one) || []);
  }

  opened(handle: object, call: RequestContext): void {
    const keys = this.keysOf(call);
    if (keys.length > 0) this.#keys.set(handle, keys);
  }

  isOfMount({ session, tag }: RequestContext): boolean {
    return session !== undefined && tag !== undefined && this.events.isCaching(session);
  }

  /** Asks a mount about its request. Afterwards `keysOf` knows the keys. Returns whether the request may wait. */
  async ask(call: RequestContext, isExclusive: boolean): Promise<boolean> {
    const session = call.session!;
    const { promise, resolve } = Promise.withResolvers<Omit<MountAnswer, "tag">>();
    const asked = { question: { tag: call.tag!, isExclusive }, answer: resolve };
    const open = this.#asked.get(session) ?? new Set();
    this.#asked.set(session, open.add(asked));
    const giveUp = () => resolve(UNANSWERED);
    const timer = setTimeout(giveUp, ANSWER_MS);
    call.signal.addEventListener("abort", giveUp);
    const listener = this.#listeners.get(session);
    if (listener) listener.ask(asked.question);
    else this.events.announceBorrows();
    const { keys, waits } = await promise;
    clearTimeout(timer);
    call.signal.removeEventListener("abort", giveUp);
    open.delete(asked);
    this.#keys.set(call, keys);
    return waits;
  }

  /** Gives a mount the questions about its requests. Returns the unsubscribe function. */
  listen({ session }: RequestContext, listener: MountListener): () => void {
    if (!session || !this.events.isCaching(session)) {
      throw new NineError(
        "EINVAL",
        "Only a mount, which reads /log/invalidations, is asked about its requests",
      );
    }
    this.#listeners.get(session)?.end();
    this.#listeners.set(session, listener);
    for (const { question } of this.#asked.get(session) ?? []) listener.ask(question);
    if (!this.events.isBorrowed) this.endListening();
    return () => void (this.#listeners.get(session) === listener && this.#listeners.delete(session));
  }

  answer({ session }: RequestContext, answer: MountAnswer): void {
    for (const asked of this.#asked.get(session!) ?? []) {
      if (asked.question.tag === answer.tag) asked.answer(answer);
    }
  }

  /** Lets the mounts go back to their fast path. */
  endListening(): void {
    for (const [session, listener] of this.#listeners) {
      for (const asked of this.#asked.get(session) ?? []) asked.answer(UNANSWERED);
      listener.end();
    }
    this.#listeners.clear();
  }
}
