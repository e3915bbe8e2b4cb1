import { LOOK_NAMES_MAX, Step } from "../../../9p/leases/mod.ts";
import type { Leases } from "./leases.ts";

/** The bytes of replies under way. They may delay a request that a program waits for by about `delayMs`. */
const WINDOW = { min: 16 * 1024, start: 96 * 1024, max: 1024 * 1024, delayMs: 60 };
/** Far below the requests that the other node takes at once. */
const PENDING_MAX = 256;

/** The requests that fill the kept answers ahead of their use. Their window follows the delay of the link. */
export class Peeks {
  readonly #pending = new Map<string, Promise<void>>();
  #bytesUnderWay = 0;
  #window = WINDOW.start;
  #fastestMs = Infinity;

  constructor(readonly leases: Leases, readonly rootFid: number) {}

  /** Resolves when the peek at this path has ended. Undefined if none is under way. */
  pendingAt(path: string): Promise<void> | undefined {
    return this.#pending.get(path);
  }

  hasRoom(windows = 1): boolean {
    return this.#bytesUnderWay < windows * this.#window && this.#pending.size < PENDING_MAX;
  }

  /** Asks for at most `count` entries or bytes. `onEnd` is called before anybody who waits goes on. */
  send(path: string, count: number, replyBytes: number, onEnd: () => void): void {
    const wname = path.split("/").slice(1);
    if (this.#pending.has(path) || wname.length > LOOK_NAMES_MAX) return;
    this.#bytesUnderWay += replyBytes;
    const ended = this.#peek(wname, count, replyBytes).then(() => {
      this.#bytesUnderWay -= replyBytes;
      this.#pending.delete(path);
      onEnd();
    });
    this.#pending.set(path, ended);
  }

  async #peek(wname: string[], count: number, replyBytes: number): Promise<void> {
    const { leases } = this;
    const sentMs = leases.clock.nowMs();
    try {
      const fields = { fid: this.rootFid, wname, steps: Step.PEEK, count };
      const reply = await leases.look(fields, new AbortController().signal);
      if (reply.file.length > 0) leases.answers.addOpened(reply);
      this.#adapt(leases.clock.nowMs() - sentMs, replyBytes);
    } catch {
      // A program meets the error when it asks for itself.
    }
  }

  #adapt(tookMs: number, replyBytes: number): void {
    this.#fastestMs = Math.min(this.#fastestMs, tookMs);
    const change = tookMs < this.#fastestMs + WINDOW.delayMs ? replyBytes : -replyBytes / 2;
    // A window that was never filled says nothing about the link.
    if (change > 0 && this.#bytesUnderWay < this.#window / 2) return;
    this.#window = Math.max(WINDOW.min, Math.min(WINDOW.max, this.#window + change));
  }
}
