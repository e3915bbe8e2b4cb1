import type { Principal } from "../principal.ts";
import type { User } from "./file_server.ts";

/** A trusting listener believes any name, so the number of accounts needs a bound. */
const ACCOUNTS_MAX = 4096;

/** The use of one user, over all connections. */
export class Account {
  requests = 0;
  /** Contents of files, read and written. */
  bytes = 0;
  /** Longer reads are answered short, so that a limited user gets a steady flow (rule R27). */
  readBytesMax = Infinity;

  constructor(readonly name: Principal) {}
}

/** The accounts of an engine's users, and the gate that their requests pass. */
export class Accounts {
  /** Without a gate, every request starts when it arrives. */
  gate: Gate | undefined;
  readonly #byName = new Map<Principal, Account>();
  readonly #others = new Account("others");

  /** `onSecond` is called when a second user has come: before that, there is nothing to schedule. */
  constructor(readonly onSecond?: () => void) {}

  get all(): ReadonlyMap<Principal, Account> {
    return this.#byName;
  }

  /** The account of a client. Beyond the bound, new names share one. */
  of(name: Principal): Account {
    return this.#byName.get(name) ?? (this.#byName.size < ACCOUNTS_MAX ? this.open(name) : this.#others);
  }

  /** The user's own account, which is created even if there are ACCOUNTS_MAX already. */
  open(name: Principal): Account {
    let account = this.#byName.get(name);
    if (account !== undefined) return account;
    this.#byName.set(name, account = new Account(name));
    if (this.#byName.size === 2) this.onSecond?.();
    return account;
  }
}

/** Decides when requests start. */
export interface Gate {
  /** The only active user, if unlimited. No request is held then, and this user's requests skip the gate. */
  readonly lone: Account | undefined;
  /** A queue for one session. */
  queue(client: GateClient): GateQueue;
}

export interface GateClient {
  /**
   * Called after held requests were started. Sends their replies if they are many, or if no more follow. Returns a
   * Promise while the client is behind with reading them.
   */
  deliver(isLast: boolean): Promise<void> | undefined;
}

/** The held requests of one session. Those of one user start in the order in which they came. */
export interface GateQueue {
  /** How many are held. */
  readonly size: number;
  /** Starts the job now, or holds it. */
  submit(job: Job): void;
  /** Forgets a job. False if it is not held. */
  cancel(job: Job): boolean;
  /** Forgets all jobs. */
  clear(): void;
  /** Undefined if a message of that size could be held now. Otherwise ask again when the Promise has resolved. */
  room(account: Account | undefined, size: number): Promise<void> | undefined;
}

/** A request as a gate sees it. */
export interface Job {
  /** The name of its message, as `Tread`. */
  readonly name: string;
  /** Both are undefined if its fid does not exist, or not yet. */
  readonly user: User | undefined;
  readonly account: Account | undefined;
  /** The fids that it uses or makes, its own first. */
  readonly fids: readonly number[];
  /** How many bytes it writes, or asks to read. */
  readonly bytes: number;
  /** The data of a Twrite that came by a connection. It is a view, valid only during the call that gets the job. */
  readonly data?: Uint8Array;
  /** The size of its message, which a gate has to keep while it holds the request. */
  readonly size: number;
  /** The path that it is about. */
  path(): string | undefined;
  /** It is held, so it must copy any data that dies with the caller's buffer. */
  keep(): void;
  /** Never throws. Calls `onEnd` once, now or later, with the bytes that were read or written. */
  start(onEnd: (bytes: number) => void): void;
}
