import type { RunningMesh } from "../../mesh/membership/mod.ts";
import type { MeshVolume, VolumeHost } from "../../mesh/volumes/mod.ts";
import type { FolderFacts, Gap } from "../../lib/stages/mod.ts";
import type { Buckets } from "./buckets.ts";
import type { SpareWorker } from "./job/mod.ts";

/** The parts of the node that vaults need. */
export interface VaultsHost {
  /** The folder `vaults` of the home. */
  readonly folder: string;
  readonly volumes: VolumeHost;
  readonly buckets: Buckets;
  readonly spare: SpareWorker;
  /** False for a node that runs for one command, which does nothing unasked. */
  readonly isLasting: boolean;
  mesh(): RunningMesh | undefined;
  /** Undefined unless the mesh exchanges the volume now. */
  copyOf(volume: string): Pick<MeshVolume, "choose" | "contentsOn" | "ifKeptElsewhere"> | undefined;
  foldersOf(volume: string): Promise<FolderFacts[]>;
  /** Waits for the stages before the volume. Returns those that failed, or are unknown. */
  flush(volume: string, signal: AbortSignal): Promise<Gap[]>;
  /** Whether the volume exists and has ever had a file. */
  isUsed(volume: string): Promise<boolean>;
  isAttested(share: string, member: string): boolean;
  onTrouble(thrown: unknown): void;
}
