import type { Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";

export const PLACE_KINDS = ["synced", "shared", "served", "volume", "other"] as const;

/** A folder of the tree that holds users' files. */
export interface Place {
  readonly path: string;
  readonly kind: typeof PLACE_KINDS[number];
  /** The volume that is mounted there. */
  readonly volume?: string;
  /** The synced or served folder of the machine. Only the owner without scopes gets it. */
  readonly folder?: string;
  /** Whether deleted files can be restored. Undefined if that is unknown, or differs from file to file. */
  readonly hasHistory?: boolean;
  /** It is in a shared volume, whatever its kind. */
  readonly isShared?: boolean;
  /** False for a place that a list of the user's folders leaves out, such as a second path of a synced folder. */
  readonly isListed: boolean;
}

const BYTES_MAX = 4 * 1024 * 1024;

/** Empty for another server, and where a user's own file has that name. */
export async function readPlaces(tree: Tree): Promise<Place[]> {
  const bytes = await ignoreErrno(
    ["ENOENT", "EACCES", "EISDIR", "EFBIG"],
    tree.readFile("/places.json", BYTES_MAX),
  );
  try {
    return JSON.parse(new TextDecoder().decode(bytes))
      .filter(({ path, kind }: Place) => typeof path === "string" && PLACE_KINDS.includes(kind));
  } catch {
    return [];
  }
}

/** All places. Every node has `/data`, so that one is listed beside others only if it has files of its own. */
export async function startingPlaces(tree: Tree): Promise<Place[]> {
  const places = await readPlaces(tree);
  const data = places.find(({ path, kind }) => path === "/data" && kind === "volume");
  const others = places.filter((place) => place.isListed && place !== data).map(({ path }) => path);
  if (!data || others.length === 0) return places;
  // If the volume does not open, it stays in the list, and shows its error to the user who opens it.
  const isListed = await hasOtherEntries(tree, data.path, others).catch(() => true);
  return places.map((place) => place === data ? { ...place, isListed } : place);
}

async function hasOtherEntries(tree: Tree, folder: string, known: readonly string[]): Promise<boolean> {
  for await (const { name } of tree.list(folder)) if (!known.includes(`${folder}/${name}`)) return true;
  return false;
}
