import { accessTo, type Key, type SharedVolume } from "../../mesh/membership/mod.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { exists, NineError } from "../../os/mod.ts";
import { FolderStore, RemoteStore, type VaultStore } from "./store/mod.ts";
import type { VaultsHost } from "./vaults_host.ts";

/** Each reader of a head costs its writer a key agreement. Members beyond these exchange only directly. */
const READERS_MAX = 256;
const CONNECT_MS = 15_000;

/** Where a vault is: a folder of this machine, a member, or a bucket. */
export type VaultLocation = { readonly path: string } | { readonly node: Key } | { readonly bucket: string };

export function isSameLocation(one: VaultLocation, other: VaultLocation): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

export function nameOf(host: VaultsHost, place: VaultLocation): string {
  if ("bucket" in place) return place.bucket;
  return "path" in place ? place.path : host.mesh()?.nameOf(place.node) ?? place.node;
}

/** The other members with the role vault that are there. */
export function vaultsThere(mesh: RunningMesh | undefined): Key[] {
  const members = mesh?.kept.self === undefined || mesh.kept.self.removed ? [] : mesh.kept.members;
  return members.filter(({ key, isVault }) => isVault && (mesh!.peer(key)?.way ?? "away") !== "away").map((
    { key },
  ) => key);
}

/** Throws EHOSTUNREACH while a node is away. */
export async function connect(
  host: VaultsHost,
  place: VaultLocation,
  signal: AbortSignal,
): Promise<VaultStore> {
  if ("path" in place) return new FolderStore(place.path);
  if ("bucket" in place) return await host.buckets.connect(place, signal);
  const mesh = host.mesh();
  const name = nameOf(host, place);
  if (!mesh?.kept.members.some(({ key, isVault }) => key === place.node && isVault)) {
    throw new NineError(
      "EACCES",
      `${name} is no vault of this node's mesh any more: lux9 vault rm forgets it. ` +
        "To keep its contents, first run lux9 vault add with a copy of vaults/stored from its data directory",
    );
  }
  if (!vaultsThere(mesh).includes(place.node)) throw new NineError("EHOSTUNREACH", `${name} is away`);
  const stream = await mesh.connect(
    place.node,
    "vault",
    AbortSignal.any([signal, AbortSignal.timeout(CONNECT_MS)]),
  );
  return new RemoteStore(stream, () => mesh.bytesPerSecondTo(place.node));
}

/** The share by which this node has the local volume of that name. */
export function shareOf(mesh: RunningMesh | undefined, volume: string): SharedVolume | undefined {
  const self = mesh?.kept.self;
  if (mesh === undefined || self === undefined) return undefined;
  return Object.entries(mesh.settings.copies).flatMap(([id, { name }]) => {
    const share = name === volume ? mesh.kept.membership.volumes.get(id) : undefined;
    return share !== undefined && accessTo(share, self) !== undefined ? [share] : [];
  })[0];
}

/** The members that this node would exchange the volume with, holders first; those that may change it; and all guests. */
export function membersOf(
  host: VaultsHost,
  share: SharedVolume,
  volume: string,
): { readers: Key[]; writers: Key[]; guests: Key[] } {
  const { members, membership } = host.mesh()!.kept;
  const readers = members.filter((member) =>
    accessTo(share, member) !== undefined && host.isAttested(share.id, member.key) &&
    host.volumes.maySync(member.name, volume)
  ).map(({ key }) => key).sort((a, b) => Number(share.holders.has(b)) - Number(share.holders.has(a)));
  return {
    readers: readers.slice(0, READERS_MAX),
    writers: members.filter((member) => accessTo(share, member) === "write").map(({ key }) => key),
    guests: [...membership.members.values()].filter(({ only }) => only).map(({ key }) => key),
  };
}

/** The place that an argument of a command names. A bucket has no `path`. */
export function locationOf(host: VaultsHost, { name, path }: { name: string; path?: string }): VaultLocation {
  if (path === undefined) return { bucket: name };
  const mesh = host.mesh();
  const member = mesh?.kept.members.find((one) => one.name === name);
  if (member === undefined) {
    if (name.includes("/") || exists(path)) return { path };
    throw new NineError(
      "ENOENT",
      `${name} is neither a node nor a folder: write ./${name} for a new folder`,
    );
  }
  if (member.isVault) {
    return member.key === mesh!.kept.key ? { path: storedFolder(host) } : { node: member.key };
  }
  throw new NineError(
    "EINVAL",
    `${name} is no vault: lux9 mesh role ${name} vault makes it one and ends its access to files, and ./${name} is a folder`,
  );
}

/** Where a vault node stores the volumes of its mesh. */
export function storedFolder(host: VaultsHost): string {
  return `${host.folder}/stored`;
}
