import { reasonOf } from "../../../os/mod.ts";
import type { Key } from "../../membership/mod.ts";
import { Redial } from "../../../lib/io/redial.ts";

export interface HeldCopiesOptions {
  readonly self: Key;
  /** Dials a holder, and serves the stream until it ends. */
  hold(key: Key, signal: AbortSignal): Promise<void>;
  onError(key: Key, reason: string): void;
}

/** Keeps a stream for one volume to each old holder. Such a node dials only higher keys, and only to hold the stream. */
export class HeldCopies {
  readonly #self: Key;
  readonly #redial: Redial;

  constructor({ self, hold, onError }: HeldCopiesOptions) {
    this.#self = self;
    this.#redial = new Redial((key, signal) =>
      hold(key, signal).catch((thrown) => void (signal.aborted || onError(key, reasonOf(thrown))))
    );
  }

  /** Sets the old holders that are there. */
  only(keys: readonly Key[]): void {
    this.#redial.only(keys.filter((key) => this.#self < key));
  }

  close(): void {
    this.#redial.close();
  }
}
