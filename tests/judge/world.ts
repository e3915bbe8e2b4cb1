import type { Folder } from "./folder.ts";
import type { Disk, Machine } from "./machine.ts";
import type { Random } from "./random.ts";

/** Everything that the events and checks of one seed share. */
export interface World {
  readonly machine: Machine;
  readonly folders: readonly Folder[];
  /** The disks that hold the vaults. Each vault has every folder. */
  readonly vaults: Disk[];
  readonly random: Random;
  /** Adds a line to the list of actions that a failure prints. */
  log(action: string): void;
  /** Draws the command that goes first at a checkpoint. */
  nextCommand(): string;
  /** Makes the next few edits, in every folder. */
  edit(): Promise<void>;
}
