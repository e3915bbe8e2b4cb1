import { Serial } from "../../../lib/async/serial.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";
import type { Head } from "../head/mod.ts";
import { HeadWatch } from "./head_watch.ts";
import type { Item, Location, PointCalls, PointsHost } from "./messages.ts";
import { OpenVolume } from "./open_volume.ts";

/** A request looks for a new head if the last look is this old. */
const LOOK_MS = 2000;
/** Where following the head is slow, the pause is this many times as long as that took, up to a limit. */
const PAUSE_FACTOR = 5;
const PAUSE_MS_MAX = 60_000;
const TRIES_MAX = 4;

/** Reads a volume without locking its vault. If a writer has deleted an object meanwhile, it tries again with the new head. */
export class PointReader implements PointCalls {
  readonly #turn = new Serial();
  readonly #watch: HeadWatch;
  #volume: OpenVolume | undefined;
  #head: Head | undefined;
  #nextLookMs = 0;
  /** The damaged objects of `#head` that the host knows of. */
  readonly #reported = new Set<string>();

  constructor(readonly host: PointsHost) {
    this.#watch = new HeadWatch(host);
  }

  child(dir: Location, name: string, signal: AbortSignal): Promise<Item | undefined> {
    return this.#run(signal, (volume) => volume.child(dir, name));
  }

  children(dir: Location, after: string, signal: AbortSignal): Promise<Item[]> {
    return this.#run(signal, (volume) => volume.children(dir, after));
  }

  read(content: Uint8Array, offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> {
    return this.#run(signal, (volume) => volume.contents.read(content, offset, length));
  }

  lastComplete(file: Required<Location>, signal: AbortSignal): Promise<string | undefined> {
    return this.#run(signal, (volume) => volume.lastComplete(file));
  }

  /** Makes the next request look for a new head. */
  expire(): Promise<void> {
    return this.#turn.run(() => {
      this.#nextLookMs = 0;
    });
  }

  close(): Promise<void> {
    return this.#turn.run(() => this.#closeVolume());
  }

  #run<T>(signal: AbortSignal, act: (volume: OpenVolume) => T | Promise<T>): Promise<T> {
    return this.#turn.run(async () => {
      for (let tries = 1;; tries++) {
        signal.throwIfAborted();
        const head = performance.now() < this.#nextLookMs ? undefined : await this.#watch.present();
        try {
          if (head) await this.#follow(head);
          const result = await act(this.#volume!);
          // A read also succeeds from a changed pack, or from a spare.
          await this.#reportDamage();
          return result;
        } catch (thrown) {
          await this.#reportDamage();
          const mayRetry = errnoOf(thrown) === Errno.EIO && tries < TRIES_MAX;
          if (!mayRetry || await this.#watch.present() === this.#head) throw thrown;
          this.#nextLookMs = 0;
        }
      }
    });
  }

  /** Only while the head is in force, since the writer of a later one deletes objects on purpose. */
  async #reportDamage(): Promise<void> {
    const met = new Map(this.#volume?.damage.entries().filter(([name]) => !this.#reported.has(name)));
    // A vault that has gone away is not damaged.
    if (met.size === 0 || await this.#watch.present().catch(() => undefined) !== this.#head) return;
    for (const name of met.keys()) this.#reported.add(name);
    await this.host.onDamage(met);
  }

  async #follow(head: Head): Promise<void> {
    const beganMs = performance.now();
    if (head !== this.#head) this.#reported.clear();
    this.#head = head;
    if (!this.#volume?.canFollow(head)) await this.#closeVolume();
    this.#volume ??= await OpenVolume.open(this.host, head);
    await this.#volume.follow(head);
    const pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_FACTOR * (performance.now() - beganMs));
    this.#nextLookMs = performance.now() + Math.max(LOOK_MS, pauseMs);
  }

  async #closeVolume(): Promise<void> {
    await using _volume = this.#volume;
    this.#volume = undefined;
  }
}
