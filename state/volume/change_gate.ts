/** The reason for closing the gate: a restore, or a merge of other replicas' changes. */
export interface Closing {
  /** The number of the restore operation, once it is logged. */
  number: number | undefined;
  readonly done: PromiseWithResolvers<void>;
}

/** While the gate is closed, every change to the volume waits. */
export class ChangeGate {
  #closing: Closing | undefined;

  /** The reason why the gate is closed, or undefined while it is open. */
  get closing(): Closing | undefined {
    return this.#closing;
  }

  close(): Closing {
    return this.#closing = { number: undefined, done: Promise.withResolvers() };
  }

  open(): void {
    const { done } = this.#closing!;
    this.#closing = undefined;
    done.resolve();
  }
}
