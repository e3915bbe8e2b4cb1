import type { Body } from "../bodies.ts";
import type { Decisions } from "./decisions.ts";
import { compareAge, type Entry, type History } from "./history.ts";
import type { Operation } from "../types.ts";

/** An operation of one kind. */
export type Of<K extends Body["kind"]> = Entry & {
  readonly operation: Operation & { readonly body: Extract<Body, { readonly kind: K }> };
};

/** The operations that count, by kind, oldest first. */
export class CountedOperations {
  readonly #byKind: ReadonlyMap<Body["kind"], readonly Entry[]>;

  constructor(history: History, decisions: Decisions) {
    const counted = history.entries.filter((entry) => decisions.counts(entry)).sort(compareAge);
    this.#byKind = Map.groupBy(counted, ({ operation }) => operation.body.kind);
  }

  of<K extends Body["kind"]>(kind: K): readonly Of<K>[] {
    return (this.#byKind.get(kind) ?? []) as unknown as readonly Of<K>[];
  }
}
