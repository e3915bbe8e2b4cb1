/** Repositories in shared volumes. */
import type { Tree } from "../../../9p/mod.ts";
import { order, volumesOf } from "../../../faces/client/control/mod.ts";
import type { MeshStatus } from "../../../mesh/control/mod.ts";
import { exists, ignoreErrno, NineError } from "../../../os/mod.ts";
import { treeStore, type TrustOptions } from "../repository/mod.ts";
import { Releases } from "./releases.ts";

export const RELEASES_VOLUME = "releases";

export interface VolumeOptions {
  /** The root is known, so the volume is mere transport, and any member may share it. */
  readonly isPinned: boolean;
  readonly subscribe: boolean;
}

/** Where a home keeps the root that it has pinned for releases. */
export function trustFolder(home: string): string {
  return `${home}/release/trust`;
}

/**
 * The releases in the volume `releases`, read as the node's owner. Subscribes to the volume unless `subscribe` is false.
 * Throws ENOENT while there is none, and EAGAIN while it arrives. Without `root`, the first root that is seen is pinned.
 */
export async function meshReleases(
  tree: Tree,
  home: string,
  options: Pick<TrustOptions, "root" | "nowMs" | "signal"> & { readonly subscribe?: boolean } = {},
): Promise<Releases> {
  const stateFolder = trustFolder(home);
  const isPinned = options.root !== undefined || exists(`${stateFolder}/trusted.json`);
  const folder = await repositoryVolume(tree, RELEASES_VOLUME, {
    isPinned,
    subscribe: options.subscribe ?? true,
  });
  if (folder === undefined) {
    throw new NineError("ENOENT", "No releases are published: an admin starts with lux9 release init");
  }
  return await Releases.open({ ...options, source: treeStore(tree, folder), stateFolder });
}

/**
 * Where the node has the volume of that name; undefined if neither it nor its mesh has one. Throws EAGAIN while it arrives.
 * A first root is taken only from a volume that no one but an admin or this node can write.
 */
export async function repositoryVolume(
  tree: Tree,
  volume: string,
  { isPinned, subscribe }: VolumeOptions,
): Promise<string | undefined> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json"));
  const { volumes = [], members = [], node }: Partial<MeshStatus> = text === undefined
    ? {}
    : JSON.parse(text);
  const isAdmin = (name: string) => members.some((one) => one.name === name && one.role === "admin");
  // The mesh adds an ending to a name that is taken, so a member cannot block the admin's volume by sharing one first.
  const named = volumes.filter(({ name }) => name === volume || name.replace(/-\d+$/, "") === volume);
  const shared = named.find((one) => one.isReadOnly && isAdmin(one.sharer)) ??
    named.find((one) => isPinned || one.isReadOnly && one.sharer === node);
  if (!shared) {
    const own = (await volumesOf(tree)).find(({ name }) => name === volume);
    if (own?.at.length && !volumes.some(({ volume }) => volume === own.volume)) return own.at[0];
    if (named.length === 0) return undefined;
    throw new NineError(
      "EPERM",
      `The volume ${named[0].name} is not trusted: it must be shared by an admin, with --read-only`,
    );
  }
  const { name, here, access, sharer } = shared;
  if (here && here.state !== "arriving" && here.at.length > 0) return here.at[0];
  if (access === undefined) {
    throw new NineError("EACCES", `${sharer} does not share the volume ${name} with this node`);
  }
  if (!here && !subscribe) {
    throw new NineError(
      "ENOENT",
      `This node has no copy of the volume ${name}: lux9 subscribe ${name} gets one`,
    );
  }
  if (!here) await order(tree, ["mesh", "subscribe", name], "/ctl");
  throw new NineError(
    "EAGAIN",
    `The volume ${name} is still arriving${here?.reason ? `: ${here.reason}` : ""}`,
  );
}
