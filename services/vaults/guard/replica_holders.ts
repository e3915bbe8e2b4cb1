/** Finds out how much of a volume's contents each replica has. */
import { type Held, heldBy, isThin } from "../../../lib/contents/mod.ts";
import { accessTo, type Member, type SharedVolume } from "../../../mesh/membership/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { hasAllContents } from "../absent_contents.ts";
import { hasCurrentFiles } from "../cache/pins.ts";
import type { HolderChange } from "./changes.ts";
import type { GuardContext } from "./guard_context.ts";
import { type CopyHolder, copyHolder } from "./losses.ts";

interface VolumeInMesh {
  /** The volume's name on this node, if it has a replica. */
  readonly local: string | undefined;
  readonly share: SharedVolume | undefined;
  readonly members: readonly Member[];
  /** This node's name. */
  readonly self: string;
}

/** The other members' replicas as they last described themselves, and then this node's own. */
export async function replicaHolders(
  context: GuardContext,
  change: HolderChange,
  { local, share, members, self }: VolumeInMesh,
): Promise<CopyHolder[]> {
  const { host } = context;
  const replica = local === undefined ? undefined : host.copyOf(local);
  const holderOf = ({ key, name }: Member): CopyHolder => copyHolder(name, replica?.contentsOn(key));
  // A thin replica has its files only while its folder is there, so it is asked again before anything is removed.
  if (mayRemoveContents(change, share) && members.some((member) => isThin(holderOf(member)))) {
    await replica!.otherCopies();
  }
  const holders = members
    .filter((member) => member.name !== self && share?.holders.has(member.key) && accessTo(share, member))
    .map(holderOf);
  if (local !== undefined && host.volumes.has(local)) {
    holders.push({ node: self, holds: await heldHere(context, local) });
  }
  return holders;
}

/** Whether the replica is thin, and has all current files. It never fetches its history back, so no change may wait for that. */
export async function isThinAndComplete(store: VolumeStore, stop: AbortSignal): Promise<boolean> {
  return store.thin.isOn && store.thin.away().length === 0 && await hasCurrentFiles(store, stop);
}

function mayRemoveContents(change: HolderChange, share: SharedVolume | undefined): boolean {
  if (change.kind !== "mesh") return true;
  const [verb, name] = change.words;
  return ["unsubscribe", "contents"].includes(verb) && name === share?.name;
}

async function heldHere({ host, stop }: GuardContext, volume: string): Promise<Held> {
  // A volume that does not open holds nothing, whatever the reason.
  const store = await host.volumes.store(volume).catch(() => undefined);
  if (!store) return "lacking";
  return heldBy(store.mode, hasAllContents(store) || await isThinAndComplete(store, stop));
}
