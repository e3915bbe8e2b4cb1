import type { Body } from "../bodies.ts";
import type { Decisions } from "./decisions.ts";
import { compareAge, type Entry, type History } from "./history.ts";
import type { Operation, Role } from "../types.ts";
import { ROLES } from "./bases.ts";

/** An operation of one kind. */
export type Of<K extends Body["kind"]> = Entry & {
  readonly operation: Operation & { readonly body: Extract<Body, { readonly kind: K }> };
};

/** The operations that count, by kind, oldest first. */
export class CountedOperations {
  readonly #byKind: ReadonlyMap<Body["kind"], readonly Entry[]>;
  readonly #decisions: Decisions;

  constructor(history: History, decisions: Decisions) {
    this.#decisions = decisions;
    const counted = history.entries.filter((entry) => decisions.counts(entry)).sort(compareAge);
    this.#byKind = Map.groupBy(counted, ({ operation }) => operation.body.kind);
  }

  /** Whether the author had at least this role for the operation. */
  isBy(role: Role, entry: Entry): boolean {
    return this.#decisions.rankOfAuthor(entry) >= ROLES.indexOf(role);
  }

  /** For the kinds that any member can sign, and that have an effect only if an admin did. */
  ofAdmins<K extends Body["kind"]>(kind: K): readonly Of<K>[] {
    return this.of(kind).filter((entry) => this.isBy("admin", entry));
  }

  of<K extends Body["kind"]>(kind: K): readonly Of<K>[] {
    return (this.#byKind.get(kind) ?? []) as unknown as readonly Of<K>[];
  }
}
