import { evictOldest } from "../../lib/evict_oldest.ts";
import type { Evaluation } from "./evaluation.ts";

const FILES_MAX = 200;

/** A computed file that was read without its notes. */
export interface UnseenNote {
  readonly path: string;
  readonly notes: readonly string[];
  /** Milliseconds since 1970. */
  readonly readMs: number;
}

/** Keeps the notes of translators for `lux9 advise`, since a program that reads from a mount has no way to show them. */
export class UnseenNotes {
  readonly #files = new Map<string, UnseenNote & { readonly isSeen: boolean }>();

  /** Call when a reader closes the file, and with `isShown` when a client asks for the notes. Either may come first. */
  record({ path, notes }: Evaluation, isShown: boolean): void {
    const known = this.#files.get(path);
    this.#files.delete(path);
    if (notes.length === 0) return;
    const wasSeen = known?.isSeen === true && known.notes.join("\n") === notes.join("\n");
    this.#files.set(path, { path, notes, readMs: Date.now(), isSeen: isShown || wasSeen });
    evictOldest(this.#files, FILES_MAX);
  }

  /** Newest first. */
  list(): UnseenNote[] {
    return [...this.#files.values()].flatMap(({ isSeen, ...file }) => isSeen ? [] : [file]).reverse();
  }
}
