import type { RequestContext } from "../../../9p/mod.ts";
import type { FolderFacts } from "../../../lib/stages/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import type { Key, OperationId } from "../../membership/mod.ts";
import type { SubscriptionSettings } from "./declared_subscriptions.ts";

/** The node that stores and mounts shared volumes. Volumes go by their local names. */
export interface VolumeHost {
  /** The file with the secret that signs this home's records. */
  readonly keyFile: string;
  /** Where the volume is stored, or will be. */
  folderOf(name: string): string;
  /** Throws EINVAL for a name that no volume may have. */
  checkName(name: string): void;
  has(name: string): boolean;
  /** Opens the volume if necessary. */
  store(name: string): Promise<VolumeStore>;
  /** Whether it has files in local folders, which are not replicated. */
  hasLocalFiles(name: string): Promise<boolean>;
  /** The plain folders that are synced with it. */
  foldersOf?(name: string): Promise<FolderFacts[]>;
  /** Its mount points. */
  placesOf(name: string): string[];
  /**
   * Frees a name: removes a volume that was never written to, and renames any other to `to`. Returns its mount points.
   * Throws EEXIST if it would need `to`.
   */
  makeRoom(name: string, to?: string, by?: RequestContext): Promise<string[]>;
  /** Mounts the volume and its snapshots, unless they are mounted. */
  mount(name: string, at: string | undefined): Promise<void>;
  /** Deletes the volume, its history and its mounts. */
  drop(name: string, by: RequestContext): Promise<void>;
  /** If lux9.yaml declares a subscription to that shared volume, changes these settings in it, or removes it for undefined. */
  redeclare(volume: string, settings: SubscriptionSettings | undefined): Promise<void>;
  /** Makes the first copy from a vault, if one that has it is there. Returns the member that stored that state. */
  copyFromVault?(id: OperationId, name: string, signal: AbortSignal): Promise<Key | undefined>;
  /** Whether the policies let this node exchange the volume with that node. */
  maySync(node: string, name: string): boolean;
  /** Returns a check that throws if these accesses of other members to a volume would undo a denial of the policies. */
  shareCheck?(): Promise<(name: string, accesses: ReadonlyMap<string, "read" | "write">) => void>;
  /** Throws if a new member with this role, and these accesses to volumes, would undo a denial of the policies. */
  checkNewcomer?(role: string, accesses: ReadonlyMap<string, "read" | "write">): Promise<void>;
  /** The present name of the member that has the rights which lux9.yaml gives to this name. */
  holderOf(written: string): string | undefined;
  /** Tells the policies each member's role, and which volumes are shared. */
  setMesh(
    facts: {
      roles: ReadonlyMap<string, string>;
      names: ReadonlySet<string>;
      shared: ReadonlyMap<string, ReadonlyMap<string, "read" | "write">>;
    },
  ): void;
}
