import type { NodeAgreed } from "../../mesh/consensus/agreed/mod.ts";
import { accessTo, type Count } from "../../mesh/membership/mod.ts";
import { workOf } from "../../mesh/replication/anti_entropy/mod.ts";
import type { MeshVolume } from "../../mesh/replication/shares/mod.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { AwaitedChanges, PendingPaths, SentChanges } from "../folders/folder_handover.ts";
import type { VolumeService } from "../volumes/service.ts";

/** The parts of a node that a handover uses. */
export interface Host {
  readonly agreed: NodeAgreed;
  readonly mesh: {
    readonly running: RunningMesh | undefined;
    copyOf(volume: string): MeshVolume | undefined;
  };
  readonly volumes: Pick<VolumeService, "volumes" | "announced">;
  readonly folders: {
    pendingPaths(volume: string): Promise<PendingPaths | undefined>;
    awaitSent(volume: string, changes: SentChanges, signal: AbortSignal): Promise<string | undefined>;
    awaitReceived(volume: string, changes: AwaitedChanges, signal: AbortSignal): Promise<string | undefined>;
  };
  onError(path: string, thrown: unknown): void;
}

/** This node's replica of a shared volume. It may not be open yet. */
export interface Replica {
  readonly share: string;
  readonly volume: string;
  readonly isPaused: boolean;
}

export function meshOf({ mesh: { running } }: Host): RunningMesh {
  if (running === undefined) throw new NineError("ESTALE", "The node has left its mesh");
  return running;
}

export function replicasOf(host: Host): Replica[] {
  const { kept: { membership, self }, settings } = meshOf(host);
  return Object.entries(settings.copies).flatMap(([share, { name, isPaused = false }]) => {
    const shared = membership.volumes.get(share);
    return shared && self && accessTo(shared, self) ? [{ share, volume: name, isPaused }] : [];
  });
}

/** Undefined for a first copy that has not arrived, and for a volume that does not open. No command can change those. */
export async function storeOf(
  { volumes: { volumes } }: Host,
  { volume }: Replica,
): Promise<VolumeStore | undefined> {
  return await volumes.store(volume).catch(() => undefined);
}

/** How many records of each of a member's authors a replica has. */
export function countsOf(host: Host, store: VolumeStore, member: string): Count[] {
  return workOf(meshOf(host).kept.membership, member, store.index.authors());
}
