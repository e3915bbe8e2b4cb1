import { createHash } from "node:crypto";
import type { MaybePromise } from "../../../9p/mod.ts";
import { ioBuffer } from "../../../lib/io/io_buffer.ts";
import { turns } from "../../../lib/async/turns.ts";
import { onAbort } from "../../../lib/async/or_aborted.ts";

/** Bytes that are read and hashed in one turn: 0.2 ms. */
export const PIECE_BYTES = 256 * 1024;

/** A long file that somebody wants the hash of. */
export interface Hashable {
  readonly size: number;
  /** Fills `into` from `offset` on; 0 at the end. */
  read(offset: number, into: Uint8Array): MaybePromise<number>;
  /** The error for a file that ends before its size. */
  shorter(at: number): Error;
}

interface Holder {
  readonly file: Hashable;
  readonly resolve: (hash: string) => void;
  readonly reject: (thrown: unknown) => void;
}

/**
 * Hashes long files, a piece a turn for all of them together. A file is read once for all who want its hash, as long as
 * one of them does.
 */
export class HashJobs {
  /** By the file's identity. */
  readonly #open = new Map<string, Set<Holder>>();

  /**
   * The hash of the file of that identity. With `isRacy` the file may have changed under the same identity,
   * so the caller does not join a running job. Rejects with the signal's reason when that is aborted.
   */
  async hash(identity: string, isRacy: boolean, file: Hashable, signal: AbortSignal): Promise<string> {
    signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    const holder: Holder = { file, resolve, reject };
    let holders = this.#open.get(identity);
    if (holders) holders.add(holder);
    else {
      this.#open.set(identity, holders = new Set([holder]));
      this.#run(identity, isRacy, holders);
    }
    const held = holders;
    using _listener = onAbort(signal, () => {
      held.delete(holder);
      if (held.size === 0) this.#close(identity, held);
      reject(signal.reason);
    });
    return await promise;
  }

  async #run(identity: string, isRacy: boolean, holders: Set<Holder>): Promise<void> {
    const hash = createHash("sha256");
    let piece: Uint8Array | undefined;
    let at = 0;
    for (;;) {
      await turns.next();
      if (isRacy) this.#close(identity, holders);
      const [holder] = holders;
      // Nobody wants it any more.
      if (!holder) return;
      const { file } = holder;
      if (at >= file.size) break;
      piece ??= ioBuffer(Math.min(PIECE_BYTES, file.size));
      const into = piece.subarray(0, Math.min(piece.byteLength, file.size - at));
      try {
        const coming = file.read(at, into);
        // A slow read is awaited outside the turn, so that it does not block other jobs.
        const count = coming instanceof Promise ? await coming : coming;
        if (count === 0) throw file.shorter(at);
        hash.update(into.subarray(0, count));
        at += count;
      } catch (thrown) {
        // If the file's holder has left meanwhile, reading continues with another holder's file.
        if (!holders.has(holder)) continue;
        this.#close(identity, holders);
        for (const { reject } of holders) reject(thrown);
        return;
      }
    }
    this.#close(identity, holders);
    const digest = hash.digest("hex");
    for (const { resolve } of holders) resolve(digest);
  }

  /** Later callers start a new job. */
  #close(identity: string, holders: Set<Holder>): void {
    if (this.#open.get(identity) === holders) this.#open.delete(identity);
  }
}
