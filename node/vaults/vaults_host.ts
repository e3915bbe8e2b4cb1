import type { RunningMesh } from "../../mesh/membership/mod.ts";
import type { VolumeHost } from "../../mesh/volumes/mod.ts";

/** The parts of the node that vaults need. */
export interface VaultsHost {
  /** The folder `vaults` of the home. */
  readonly folder: string;
  readonly volumes: VolumeHost;
  /** False for a node that runs for one command, which does nothing unasked. */
  readonly isLasting: boolean;
  mesh(): RunningMesh | undefined;
  /** Whether the volume exists and has ever had a file. */
  isUsed(volume: string): Promise<boolean>;
  isAttested(share: string, member: string): boolean;
  onTrouble(thrown: unknown): void;
}
