import type { FolderFacts, Gap } from "../../lib/stages/mod.ts";
import type { MeshVolume } from "../../mesh/replication/shares/mod.ts";
import type { Configuration } from "../../node/config/mod.ts";
import type { FolderHost } from "./namespace_access.ts";
import type { FolderEntry } from "./settings.ts";

export interface NodeFoldersOptions extends FolderHost {
  readonly home: string;
  readonly configuration: Configuration;
  /** Filled in by the service of vaults, which starts later. */
  readonly vaults: {
    checkFolder?(volume: string, folder: Pick<FolderFacts, "folder" | "direction">): Promise<void>;
    hasVault?(volume: string): boolean;
    /** Whether the volume's backup was taken over from a lost machine, and has no folder here yet. */
    awaitsFolder?(volume: string): boolean;
    /** The settings with which the folder, or an earlier one with its path, was a backup folder until it left lux9.yaml. */
    lostSettings?(volume: string, entry: FolderEntry): Promise<FolderEntry["backup"]>;
    /** False if no vault has lost the folder. */
    retireFolder?(folder: string): Promise<boolean>;
    reportChanged?(volume: string): void;
    /** Only for a volume that has a vault. */
    isShared?(volume: string): boolean;
    replaceLimit?(volume: string, makeThin: () => Promise<void>): Promise<void>;
  };
  /** Undefined unless the mesh exchanges the volume now. */
  copyOf(volume: string): Pick<MeshVolume, "store" | "otherCopies"> | undefined;
  /** Waits for the changes that the connected copies of a volume have. */
  catchUp(volume: string, signal: AbortSignal): Promise<Gap[]>;
  onError(folder: string, path: string, error: string): void;
}
