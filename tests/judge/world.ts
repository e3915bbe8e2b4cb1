import type { Folder } from "./folder.ts";
import type { Machine } from "./machine.ts";
import type { Random } from "./random.ts";

/** Everything that the events and checks of one seed share. */
export interface World {
  readonly machine: Machine;
  readonly folders: readonly Folder[];
  readonly random: Random;
  /** Adds a line to the list of actions that a failure prints. */
  log(action: string): void;
  /** Makes the next few edits, in every folder. */
  edit(): Promise<void>;
}
