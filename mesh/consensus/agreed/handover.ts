/** A lock, and the id of the change that took it. */
export interface Held {
  readonly name: string;
  readonly holder: string;
}

/** The answer to a request that waits up to a second, and is repeated until it is done. */
export type Waited =
  | {
    readonly state: "done";
    readonly warnings: readonly string[];
    /** This node has changed a shared volume while the command ran, or cannot rule that out. */
    readonly hasChanges?: boolean;
    /** The decision that the next command will wait for, because a file of the lock was undone while this one ran. */
    readonly undone?: string;
  }
  /** `isAway`: the node that made the awaited changes is not connected. */
  | { readonly state: "waiting" | "stalled"; readonly waitsFor: string; readonly isAway?: boolean };

/** Passes the changes of shared volumes from one holder of a lock to the next. `services/handover` implements it. */
export interface Handover {
  /** False if the mesh shares no volume. */
  isNeeded(): boolean;
  /** Before the command: waits until this node shows the changes of earlier holders, unless it `skips` that. */
  begin(held: Held, skips: boolean): Promise<Waited>;
  /** After the command: waits until the volumes have its changes. */
  finish(held: Held): Promise<Waited>;
  /** Submits the note for the next holder, if `finish` is done. The release follows at once, so that both share a block. */
  writeNote(held: Held): void;
}
