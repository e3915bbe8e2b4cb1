import { type MaybePromise, NineError } from "lux9";
import { Conversation, type Protocol } from "./conversation.ts";
import { type Allowed, Rights } from "./rights.ts";

/** For each user. They keep one user from using up the requests and the memory that the node lets a server have. */
export const LIMITS = { conversations: 2048, waitingRequests: 768, waitingBytes: 48 * 1024 * 1024 };
/** Numbers are reserved in the state folder so many at a time. */
const NUMBERS_AT_ONCE = 1000;

type Use = typeof LIMITS;

/** All conversations, and the use that each user makes of them. */
export class Conversations {
  /** By number, the oldest first. */
  readonly all = new Map<number, Conversation>();
  readonly #uses = new Map<string, Use>();
  readonly #numberFile: string;
  #allowed: Allowed;
  #nextNumber = 0;

  constructor(stateFolder: string, readonly owner: string, allowed: Allowed) {
    this.#allowed = allowed;
    this.#numberFile = `${stateFolder}/next-number`;
    try {
      this.#nextNumber = Number(Deno.readTextFileSync(this.#numberFile)) || 0;
    } catch { /* It is the first start. */ }
  }

  /** Takes new grants, and hangs up the conversations that they no longer cover. */
  async allow(allowed: Allowed): Promise<void> {
    this.#allowed = allowed;
    await Promise.all([...this.all.values()].map((conversation) => conversation.review()));
  }

  rightsOf(user: string): Rights {
    return new Rights(
      user,
      (right) => user === this.owner ? undefined : this.#allowed.get(user)?.[right] ?? [],
    );
  }

  /** Throws EMFILE at the user's limit. */
  create(protocol: Protocol, user: string): Conversation {
    const use = this.#useOf(user);
    if (use.conversations >= LIMITS.conversations) {
      throw new NineError(
        "EMFILE",
        `${user} has ${use.conversations} conversations, which is the limit: close some`,
      );
    }
    const conversation = new Conversation(protocol, this.#newNumber(), this.rightsOf(user));
    use.conversations++;
    this.all.set(conversation.number, conversation);
    return conversation;
  }

  /** One of its files was closed. */
  release(conversation: Conversation): void {
    if (--conversation.opens > 0) return;
    this.all.delete(conversation.number);
    conversation.abandon().then(() => this.#useOf(conversation.rights.user).conversations--);
  }

  /** Runs a request that may wait, and that holds so many bytes meanwhile. Throws ENOBUFS at the user's limits. */
  waitFor<T>(user: string, bytes: number, request: () => MaybePromise<T>): MaybePromise<T> {
    const use = this.#useOf(user);
    if (use.waitingRequests >= LIMITS.waitingRequests || use.waitingBytes + bytes > LIMITS.waitingBytes) {
      throw new NineError(
        "ENOBUFS",
        `${use.waitingRequests} requests of ${user} wait, with ${use.waitingBytes} bytes; ` +
          `the limits are ${LIMITS.waitingRequests} and ${LIMITS.waitingBytes}`,
      );
    }
    const result = request();
    if (!(result instanceof Promise)) return result;
    use.waitingRequests++;
    use.waitingBytes += bytes;
    return result.finally(() => {
      use.waitingRequests--;
      use.waitingBytes -= bytes;
    });
  }

  #useOf(user: string): Use {
    return this.#uses.getOrInsert(user, { conversations: 0, waitingRequests: 0, waitingBytes: 0 });
  }

  /** No number comes twice, also after a restart: a client that still knows one must not reach another connection. */
  #newNumber(): number {
    if (this.#nextNumber % NUMBERS_AT_ONCE === 0) {
      Deno.writeTextFileSync(`${this.#numberFile}.new`, `${this.#nextNumber + NUMBERS_AT_ONCE}`);
      Deno.renameSync(`${this.#numberFile}.new`, this.#numberFile);
    }
    return this.#nextNumber++;
  }
}
