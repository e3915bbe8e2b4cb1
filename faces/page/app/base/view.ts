import type { Child } from "./dom.ts";

export interface ViewContext {
  readonly path: string;
  readonly query: URLSearchParams;
  readonly user: string;
  readonly isOwner: boolean;
  /** False where a change is sure to be refused. The node decides in any case. */
  readonly mayChange: boolean;
  /** The person comes back to this view, and will be put where they were. */
  readonly isReturn: boolean;
  /** Aborts when the person leaves the view. */
  readonly signal: AbortSignal;
}

export type View = (context: ViewContext) => Promise<Child>;

/** Each call gives a new signal and aborts the one before, so that a late answer cannot replace a newer one. */
export function latest(parent?: AbortSignal): () => AbortSignal {
  let current: AbortController | undefined;
  return () => {
    current?.abort();
    current = new AbortController();
    return parent ? AbortSignal.any([parent, current.signal]) : current.signal;
  };
}

/** An editor marks itself with `data-unsaved`. */
export function mayLeave(): boolean {
  return !document.querySelector("[data-unsaved]") || confirm("Discard your unsaved changes?");
}
