import { namedBy } from "./rules/bases.ts";
import { reasonOf } from "../../os/mod.ts";
import { idOf, readOperation } from "./encoding.ts";
import type { History } from "./rules/history.ts";
import type { ScatteredKeys } from "./rules/scattered_keys.ts";
import type { Key, Operation, OperationId } from "./types.ts";

/** The limit for operations that wait for their parents. */
const EARLY_BYTES_MAX = 4 * 1024 * 1024;

/** The result of a batch of received operations. */
export interface Outcome {
  /** In causal order. */
  readonly added: Operation[];
  readonly refused: string[];
  /** An operation has newly begun to wait for a parent. */
  isBehind: boolean;
  /** Scattered keys that the sender does not know to be scattered. */
  readonly scattered: Set<Key>;
}

/** Accepts operations in any order, and adds them in causal order. */
export class Intake {
  readonly #history: History;
  readonly #scattered: ScatteredKeys;
  readonly #add: (operation: Operation) => boolean;
  readonly #early = new EarlyOperations();

  /** `add` throws for an invalid operation, and returns whether it is new. */
  constructor(history: History, scattered: ScatteredKeys, add: (operation: Operation) => boolean) {
    this.#history = history;
    this.#scattered = scattered;
    this.#add = add;
  }

  take(operations: readonly Uint8Array[]): Outcome {
    const taken: Outcome = { added: [], refused: [], isBehind: false, scattered: new Set() };
    for (const bytes of operations) {
      try {
        // The signature check is the main cost, and most received operations are already known.
        const known = this.#history.get(idOf(bytes));
        if (known === undefined) this.#takeOne(readOperation(bytes), taken);
        else if (this.#scattered.ignored.has(known)) taken.scattered.add(known.operation.author);
      } catch (thrown) {
        taken.refused.push(reasonOf(thrown));
      }
    }
    return taken;
  }

  /** Adds an operation and those that waited for it, or holds it until its parents arrive. */
  #takeOne(first: Operation, outcome: Outcome): void {
    const { added, refused, scattered } = outcome;
    const open = [first];
    for (let operation = open.pop(); operation !== undefined; operation = open.pop()) {
      const { id, author } = operation;
      if (this.#scattered.has(author) && !this.#early.isAwaited(id)) {
        scattered.add(author);
        this.#early.setAside(operation);
        continue;
      }
      const missing = namedBy(operation).find((id) => this.#history.get(id) === undefined);
      if (missing) {
        if (this.#early.hold(operation, missing)) outcome.isBehind = true;
        open.push(...this.#early.takeAside(missing));
        continue;
      }
      try {
        if (this.#add(operation)) added.push(operation);
        open.push(...this.#early.release(id));
      } catch (thrown) {
        refused.push(reasonOf(thrown));
      }
    }
  }
}

/** Operations that arrived before their parents. Beyond the limit the oldest are dropped: anti-entropy brings them again. */
class EarlyOperations {
  /** By the parent that each waits for. */
  readonly #waiting = new Map<OperationId, Operation[]>();
  /** Operations of scattered keys, which are accepted only once another author's operation names them. */
  readonly #aside = new Map<OperationId, Operation>();
  #bytes = 0;

  isAwaited(id: OperationId): boolean {
    return this.#waiting.has(id);
  }

  setAside(operation: Operation): void {
    if (this.#aside.has(operation.id)) return;
    this.#aside.set(operation.id, operation);
    this.#bytes += operation.bytes.length;
    for (const oldest of this.#aside.keys()) {
      if (this.#bytes <= EARLY_BYTES_MAX) break;
      this.takeAside(oldest);
    }
  }

  takeAside(id: OperationId): Operation[] {
    const operation = this.#aside.get(id);
    if (operation === undefined) return [];
    this.#aside.delete(id);
    this.#bytes -= operation.bytes.length;
    return [operation];
  }

  /** Returns false if it is waiting already. */
  hold(operation: Operation, missing: OperationId): boolean {
    const same = this.#waiting.getOrInsert(missing, []);
    if (same.some(({ id }) => id === operation.id)) return false;
    same.push(operation);
    this.#bytes += operation.bytes.length;
    for (const oldest of this.#waiting.keys()) {
      if (this.#bytes <= EARLY_BYTES_MAX) break;
      this.release(oldest);
    }
    return true;
  }

  /** Removes and returns the operations that waited for this one. */
  release(id: OperationId): readonly Operation[] {
    const released = this.#waiting.get(id) ?? [];
    this.#waiting.delete(id);
    for (const { bytes } of released) this.#bytes -= bytes.length;
    return released;
  }
}
