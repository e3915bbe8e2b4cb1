import { namesOf, pathOf, type Tree, type User } from "../../9p/mod.ts";
import { momentsOf } from "../../faces/client/history/mod.ts";
import { ignoreErrno, isWithin, joinPath, NineError } from "../../os/mod.ts";
import { Access, accessAt } from "../../policies/mod.ts";
import { mayRead } from "../../servers/volume/history/moments.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { ROOT_INO } from "../../state/store/mod.ts";

export interface HistoryVolumes {
  store(name: string): Promise<VolumeStore>;
  placesOf(name: string): readonly string[];
}

/** A path whose history a user asks for. It need not exist. */
export interface Subject {
  readonly user: User;
  readonly path: string;
  readonly volume: string;
  readonly store: VolumeStore;
  /** From the volume's root. */
  readonly names: readonly string[];
  /** Whether the user can walk to any path. */
  reaches(path: string): Promise<boolean>;
  /** Whether the user may learn of a version at or below the path, given by its source and its owner. */
  maySee(source: string, owner?: string): Promise<boolean>;
}

/** `tree` has the user's rights. Throws unless they may read the history of the path, or of the nearest folder above it. */
export async function subjectOf(
  volumes: HistoryVolumes,
  tree: Tree,
  user: User,
  path: string,
): Promise<Subject> {
  if (isWithin(path, "/n")) throw new NineError("EOPNOTSUPP", `${path} has its history on another node`);
  const existing = namesOf(path);
  const below: string[] = [];
  while (!await ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(pathOf(existing), { follow: true }))) {
    below.unshift(existing.pop()!);
  }
  const { versions: [latest] } = await momentsOf(tree, pathOf(existing));
  if (!latest) throw new NineError("ENODATA", `No version of ${path} is kept yet`);
  const [, volume, , ...names] = [...namesOf(latest.source), ...below];
  // A mounted server could name any volume and path in its answer, so that answer grants nothing.
  const { scopes } = user;
  const seesAll = user.standing === "owner" &&
    (!scopes ||
      volumes.placesOf(volume).some((place) => accessAt(scopes, joinPath(place, ...names)) >= Access.READ));
  const reaches = async (source: string) =>
    await ignoreErrno(["EACCES", "EPERM", "ENOENT"], tree.stat(source)) !== undefined;
  if (!seesAll && !await reaches(latest.source)) {
    throw new NineError("EACCES", `${user.name} may not read the history of ${path}`);
  }
  return {
    user,
    path,
    volume,
    names,
    store: await volumes.store(volume),
    reaches,
    maySee: async (source, owner = user.name) => seesAll || mayRead(user, owner) && await reaches(source),
  };
}

/** The file that a path leads to now. */
export function inoAt({ index }: VolumeStore, names: readonly string[]): number | undefined {
  return names.reduce<number | undefined>(
    (parent, name) => parent && index.edge(parent, name)?.ino,
    ROOT_INO,
  );
}
