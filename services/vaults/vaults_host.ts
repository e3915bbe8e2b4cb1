import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import type { MeshVolume, VolumeHost } from "../../mesh/replication/shares/mod.ts";
import type { FolderFacts, Gap } from "../../lib/stages/mod.ts";
import type { FolderEntry } from "../folders/settings.ts";
import type { Buckets } from "./buckets.ts";
import type { SpareWorker } from "./job/mod.ts";
import type { RetentionDays } from "./head/mod.ts";
import type { BackedUpFolder, RightsCursor } from "../folders/mod.ts";

/** The parts of the node that vaults need. */
export interface VaultsHost {
  /** The folder `vaults` of the home. */
  readonly folder: string;
  readonly volumes: VolumeHost;
  volumeNames(): readonly string[];
  readonly buckets: Buckets;
  readonly spare: SpareWorker;
  /** False for a node that runs for one command, which does nothing unasked. */
  readonly isLasting: boolean;
  mesh(): RunningMesh | undefined;
  /** Undefined unless the mesh exchanges the volume now. */
  copyOf(
    volume: string,
  ): Pick<MeshVolume, "choose" | "contentsOn" | "ifKeptElsewhere" | "otherCopies"> | undefined;
  foldersOf(volume: string): Promise<FolderFacts[]>;
  /** The entries of lux9.yaml whose paths are in the volume. */
  declaredFolders(volume: string): Promise<FolderEntry[]>;
  /** The backup folders that a volume had in earlier generations of lux9.yaml. */
  formerBackupFolders(volume: string): Promise<FolderEntry[]>;
  /** The folders that send to a volume, with their gaps, and their changes of rights since the cursors. */
  folderReports(volume: string, cursors: readonly RightsCursor[]): Promise<BackedUpFolder[]>;
  /** Adds a folder or changes its settings, and does not wait for its files. One that `takesOver` a backup is never filled from it. */
  addFolder(entry: FolderEntry, takesOver?: boolean): Promise<void>;
  /** Whether the volume has a backup folder that other machines must not change through a vault. */
  hasOneWayBackup(volume: string): Promise<boolean>;
  /** Waits for the stages before the volume. Returns those that failed, or are unknown. */
  flush(volume: string, signal: AbortSignal): Promise<Gap[]>;
  /** Whether the volume exists and has ever had a file. */
  isUsed(volume: string): Promise<boolean>;
  /** Writes the days of a volume's history to lux9.yaml. */
  retain(volume: string, days: RetentionDays): Promise<void>;
  isAttested(share: string, member: string): boolean;
  onError(thrown: unknown): void;
}
