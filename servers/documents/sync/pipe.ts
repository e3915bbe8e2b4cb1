import { orAborted } from "../../../lib/async/or_aborted.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { type Control, frameOf, type Presence, type Right } from "../../../lib/io/sync_frames.ts";

/** Above this, the server makes no more messages for a client until it has read. */
const BACKLOG_BYTES = 256 * 1024;

/** The frames that the server sends to the node's WebSocket route for one client. */
export class Pipe {
  /** The bytes that are not read yet. */
  size = 0;
  hasEnded = false;
  /** The file that the open question makes the route create. A session asks one question at a time. */
  askedToCreate: string | undefined;
  #frames: Uint8Array[] = [];
  #moved = Promise.withResolvers<void>();
  readonly #askers: ((right?: Right) => void)[] = [];

  get isBehind(): boolean {
    return this.size > BACKLOG_BYTES;
  }

  send(body: Uint8Array | Control): void {
    if (this.hasEnded) return;
    const frame = frameOf(body);
    this.#frames.push(frame);
    this.size += frame.length;
    this.#wake();
  }

  async drained(): Promise<void> {
    while (this.isBehind && !this.hasEnded) await this.#moved.promise;
  }

  /** Empty at the end. */
  async read(most: number, signal: AbortSignal): Promise<Uint8Array> {
    while (this.size === 0 && !this.hasEnded) await orAborted(this.#moved.promise, signal);
    const all = this.#frames.length === 1 ? this.#frames[0] : concatenate(this.#frames);
    this.#frames = all.length > most ? [all.subarray(most)] : [];
    this.size = Math.max(all.length - most, 0);
    this.#wake();
    return all.subarray(0, most);
  }

  ask(name: string, presence: Presence): Promise<Right | undefined> {
    this.send({ kind: "question", name, presence });
    if (presence !== "present" && !this.hasEnded) this.askedToCreate = name;
    return new Promise((resolve) => this.hasEnded ? resolve("none") : this.#askers.push(resolve));
  }

  answer(right?: Right): void {
    this.askedToCreate = undefined;
    this.#askers.shift()?.(right);
  }

  /** A last short message, such as an error, can still be read. */
  end(): void {
    this.hasEnded = true;
    if (this.isBehind) {
      this.#frames = [];
      this.size = 0;
    }
    while (this.#askers.length > 0) this.answer("none");
    this.#wake();
  }

  #wake(): void {
    this.#moved.resolve();
    this.#moved = Promise.withResolvers();
  }
}
