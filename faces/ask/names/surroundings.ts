import type { Tree } from "../../../9p/mod.ts";
import { Errno, errnoOf, isWithin } from "../../../os/mod.ts";
import { askServers, type ServerRow, volumesOf, type VolumeStatus } from "../../client/control/mod.ts";
import type { VolumePath } from "../plan.ts";
import { type Entry, listEntries } from "./entries.ts";

/** The things that a request can name, as far as its asker may see them. */
export interface Surroundings {
  readonly volumes: readonly Pick<VolumeStatus, "name" | "at" | "snapshots">[];
  /** The volumes that the mesh shares. */
  readonly offered: readonly string[];
  readonly shares: readonly Share[];
  /** The other nodes of the mesh. */
  readonly nodes: readonly string[];
  /** The node is known to be in no mesh. */
  readonly isAlone?: boolean;
  readonly servers: readonly string[];
  /** Where something is mounted. */
  readonly mounts: readonly string[];
  readonly entries: readonly Entry[];
  /** False if the tree has more names than `entries`. */
  readonly isComplete: boolean;
}

interface Terms {
  /** Absent for all nodes. */
  readonly with?: readonly string[];
  readonly isReadOnly: boolean;
  readonly require?: string;
}

/** A volume of this node that is shared. */
export interface Share extends Terms {
  /** Its name here, and the folders that are synced with it. */
  readonly names: readonly string[];
}

interface Mount {
  readonly path: string;
  readonly members: readonly { readonly label: string }[];
  readonly kind?: string;
}

interface Mesh {
  readonly mesh?: string;
  readonly node: string;
  readonly members: readonly { readonly name: string }[];
  readonly volumes:
    readonly (Terms & { readonly name: string; readonly here?: Pick<VolumeStatus, "name" | "at"> })[];
}

/** A part that is absent, or closed to the asker, has no names. Without a tree there are none at all. */
export async function survey(tree: Tree | undefined): Promise<Surroundings> {
  const read = <T>(path: string) => tree?.readText(path).then((text): T => JSON.parse(text)).catch(() => {});
  const [volumes, mounts, mesh, folders, servers] = await Promise.all([
    tree && volumesOf(tree).catch(() => {}),
    read<Mount[]>("/ns.json"),
    // Null without a mesh, and undefined if that is unknown.
    tree?.readText("/mesh/status.json").then((text): Mesh => JSON.parse(text)).catch((thrown) =>
      errnoOf(thrown) === Errno.ENOENT ? null : undefined
    ),
    read<{ folder: string; path: string }[]>("/folders.json"),
    tree && askServers<ServerRow[]>(tree, ["ls"]).catch(() => {}),
  ]);
  const places = (mounts || []).map(({ path }) => path);
  const roots = mounts ? mounts.filter(holdsFiles).map(({ path }) => path) : ["/"];
  const names = (rows: readonly { name: string }[] | void) => (rows || []).map(({ name }) => name);
  return {
    volumes: volumes || [],
    offered: names(mesh?.volumes),
    shares: (mesh ? mesh.volumes : []).flatMap(({ here, ...terms }) => {
      if (!here) return [];
      const synced = (folders || []).filter(({ path }) => here.at.includes(path));
      return { ...terms, names: [here.name, ...synced.map(({ folder }) => folder)] };
    }),
    nodes: mesh ? names(mesh.members).filter((name) => name !== mesh.node) : [],
    isAlone: mesh ? !mesh.mesh : mesh === null && !!mounts,
    servers: names(servers),
    mounts: places,
    ...tree ? await listEntries(tree, roots, places) : { entries: [], isComplete: true },
  };
}

/** Volumes and folders of the machine. Listing anything else could start a server, or wait for a network. */
function holdsFiles({ members, kind = "stored" }: Mount): boolean {
  return kind === "stored" && members.every(({ label }) => /^(volume:|\/|mem\b)/.test(label));
}

/** The volume that stores a path, which need not exist. */
export function placeOf({ volumes, mounts }: Surroundings, path: string): VolumePath | undefined {
  const [nearest] = [...mounts, ...volumes.flatMap(({ at }) => at)].filter((at) => isWithin(path, at))
    .sort((a, b) => b.length - a.length);
  const volume = volumes.find(({ at }) => at.includes(nearest));
  return volume &&
    { volume: volume.name, path, inside: nearest === "/" ? path : path.slice(nearest.length) || "/" };
}
