import type { Decisions } from "./decisions.ts";
import { compareAge, type Entry, type History } from "./history.ts";
import type { Body, Operation } from "../types.ts";

/** An operation of one kind. */
export type Of<K extends Body["kind"]> = Entry & {
  readonly operation: Operation & { readonly body: Extract<Body, { readonly kind: K }> };
};

/** The operations that count, by kind, oldest first. */
export class CountedOperations {
  readonly #byKind = new Map<Body["kind"], Entry[]>();

  constructor(history: History, decisions: Decisions) {
    for (const entry of history.entries) {
      if (!decisions.counts(entry)) continue;
      const { kind } = entry.operation.body;
      const list = this.#byKind.get(kind);
      if (list) list.push(entry);
      else this.#byKind.set(kind, [entry]);
    }
    for (const list of this.#byKind.values()) list.sort(compareAge);
  }

  of<K extends Body["kind"]>(kind: K): readonly Of<K>[] {
    return (this.#byKind.get(kind) ?? []) as unknown as readonly Of<K>[];
  }
}
