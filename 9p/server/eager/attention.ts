import { Descriptor } from "./descriptor.ts";
import { Trial } from "./trial.ts";

/** A client that asks again within this time is one to look for, ms: what polling saves is about as long. */
const SOON_MS = 0.15;
/** How long all others must have been silent, ms. */
const ALONE_MS = 10;
/** Finding a descriptor takes up to a millisecond: that is done at most this often, ms. */
const FIND_MS = 100;
/** Second descriptors that are held at once. */
const DESCRIPTORS_MAX = 64;

/** State shared by the sockets of one service: a socket polls only while all others are idle. */
export class Attention {
  readonly trial = new Trial();
  #last: object | undefined;
  #since = 0;
  #foundAt = -Infinity;
  #held = 0;

  constructor(readonly soonMs: number = SOON_MS) {}

  /** The socket has received something. */
  note(socket: object, now: number): void {
    if (this.#last === socket) return;
    this.#last = socket;
    this.#since = now;
    this.trial.renew(now);
  }

  /** Whether only this socket has received anything for a while. */
  isAlone(socket: object, now: number): boolean {
    return this.#last === socket && now - this.#since >= ALONE_MS;
  }

  /** Whether a descriptor may be looked for now. */
  mayFind(now: number): boolean {
    return this.#held < DESCRIPTORS_MAX && now - this.#foundAt >= FIND_MS;
  }

  find(conn: Deno.TcpConn): Descriptor | undefined {
    const found = Descriptor.of(conn);
    this.#foundAt = performance.now();
    if (found) this.#held++;
    return found;
  }

  letGo(descriptor: Descriptor): void {
    descriptor.close();
    this.#held--;
  }

  forget(socket: object): void {
    if (this.#last === socket) this.#last = undefined;
  }
}
