import type { FileServer, MaybePromise } from "../../9p/mod.ts";

/** A file server whose open files have a state that opening them again would lose, such as a draft. A swap carries it over. */
export interface SwappableServer<N = unknown, H = unknown> extends FileServer<N, H> {
  /**
   * On the old version, when all requests have ended. Returns any value that `structuredClone` copies; undefined for none. It
   * must change nothing, since the swap may fail.
   */
  saveHandle?(node: N, handle: H): unknown;
  /** On the new version, after `open` and before any request: gives the fresh handle the saved state. */
  restoreHandle?(node: N, handle: H, saved: unknown): MaybePromise<void>;
}
