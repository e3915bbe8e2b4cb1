import type { FileServer } from "../9p/mod.ts";
import type { Mount } from "./mount.ts";
import type { Node } from "./node.ts";
import { type MountTree, namesOf } from "./tree.ts";
import { ANY_NAME } from "../policies/mod.ts";

type Names = readonly string[];

/** Where a server's files come from, if other servers show them too. */
export type Origin =
  /** Its root is the directory `root` of a store, such as a volume or this machine. */
  | { readonly kind: "store"; readonly store: string; readonly root: Names }
  /** Each directory in its root is the whole store as it once was. `present` gives the paths that a file has there now. */
  | { readonly kind: "snapshots"; readonly store: string; present(inner: object): Names[] }
  /**
   * Each directory in its root mirrors the whole tree. `target` gives the node that a file stands for and, where that
   * is shown as a directory, `names` leads from there to the file.
   */
  | { readonly kind: "mirror"; target(inner: object): object | undefined; names?(inner: object): Names };

/** For the names of a file in a server: the names of other files there that can be read or changed through it. */
export type NamesBehind = (names: Names) => Names[];

/** Where a file is kept, by whichever mount or bind it is reached. */
export interface Location {
  readonly store: unknown;
  readonly names: Names;
}

/** Finds all paths at which the tree shows a file. It holds until something is mounted or unmounted. */
export class Aliases {
  /** The mounts of each store, with the names of their points. */
  readonly #mounts = new Map<unknown, Map<Mount, Names>>();

  constructor(readonly tree: MountTree) {
    for (const { members } of tree.root.mounted()) {
      for (const member of members) {
        // A bind keeps the rules of its source, also after that was unmounted.
        for (let mount: Mount | undefined = member; mount; mount = mount.bound) {
          const mounts = this.#mounts.get(storeOf(mount)) ?? new Map();
          this.#mounts.set(storeOf(mount), mounts.set(mount, namesOf(mount.point.path)));
        }
      }
    }
  }

  /** The paths of a node or, with `below`, of those names in it. */
  ofNode(node: Node, below: Names = []): Names[] {
    const backing = this.tree.backing(node, undefined);
    if (!backing) return [[...namesOf(node.point!.path), ...below]];
    const { mount, inner } = backing;
    const paths = this.#ofFile(mount, namesIn(mount.server, inner).concat(below));
    // A fid outlives its mount.
    if (paths.length === 0 || !this.#mounts.get(storeOf(mount))?.has(mount)) {
      paths.push([...namesOf(this.tree.path(node)), ...below]);
      if (mount.bound) paths.push(...this.ofNode(mount.bound.node(inner), below));
    }
    const { origin } = mount.source;
    if (origin?.kind === "snapshots") {
      for (const names of origin.present(inner)) {
        paths.push(...this.inStore(origin.store, names.concat(below)));
      }
    }
    const target = origin?.kind === "mirror" && origin.target(inner);
    return target
      ? [...paths, ...this.ofNode(target as Node, [...origin.names?.(inner) ?? [], ...below])]
      : paths;
  }

  /** All paths of the file at this path, which need not exist. No server is asked, so every member of a union counts. */
  ofPath(names: Names, followsMirrors = true): Names[] {
    let point = this.tree.root;
    let depth = 0;
    let at = point;
    for (let i = 0; at.children.has(names[i]); i++) {
      at = at.children.get(names[i])!;
      if (at.members.length > 0) {
        point = at;
        depth = i + 1;
      }
    }
    const paths = point.members.flatMap((mount) => {
      const inner = [...namesIn(mount.server, mount.root), ...names.slice(depth)];
      const isMirrored = followsMirrors && mount.source.origin?.kind === "mirror" && inner.length > 1;
      return [...this.#ofFile(mount, inner), ...isMirrored ? this.ofPath(inner.slice(1), false) : []];
    });
    return [...new Map([names, ...paths].map((path) => [path.join("/"), path])).values()];
  }

  /** Whether a file of that name surely has no paths but those through its directory: no mount begins at such a name. */
  followsDirectory(mount: Mount, name: string): boolean {
    const mounts = this.#mounts.get(storeOf(mount));
    if (!mounts?.has(mount) || mount.source.namesBehind) return false;
    for (const { server, root, source: { origin } } of mounts.keys()) {
      if (server.name(root) === name || origin?.kind === "store" && origin.root.at(-1) === name) return false;
    }
    return true;
  }

  /** The paths of the file with these names in a store. */
  inStore(store: unknown, names: Names): Names[] {
    const paths: Names[] = [];
    for (const [mount, point] of this.#mounts.get(store) ?? []) {
      const root = storeNames(mount, namesIn(mount.server, mount.root));
      if (root.every((name, i) => name === names[i])) paths.push(point.concat(names.slice(root.length)));
      else if (names.at(-1) === ANY_NAME && names.slice(0, -1).every((name, i) => name === root[i])) {
        // One of the directory's files is bound there.
        paths.push([...point, ANY_NAME]);
      }
    }
    return paths;
  }

  /** Each path at which a directory of the store is mounted or bound, with the directory's names in the store. */
  mountsOf(store: unknown): { point: Names; root: Names }[] {
    return Array.from(this.#mounts.get(store) ?? [], ([mount, point]) => ({
      point,
      root: storeNames(mount, namesIn(mount.server, mount.root)),
    }));
  }

  #ofFile(mount: Mount, names: Names): Names[] {
    const paths = this.inStore(storeOf(mount), storeNames(mount, names));
    const { origin, namesBehind } = mount.source;
    if (namesBehind) {
      paths.push(...namesBehind(names).flatMap((other) => this.inStore(storeOf(mount), other)));
    }
    if (origin?.kind === "snapshots") paths.push(...this.inStore(origin.store, names.slice(1)));
    return paths;
  }
}

/** The location of a server's node, or of a name in it. */
export function locationOf(mount: Mount, inner: object, name?: string): Location {
  return { store: storeOf(mount), names: storeNames(mount, namesIn(mount.server, inner).concat(name ?? [])) };
}

/** The names from a server's root to its node. */
export function namesIn(server: FileServer<object>, inner: object): string[] {
  const names: string[] = [];
  let above: object;
  for (let at = inner; (above = server.parent(at)) !== at; at = above) names.push(server.name(at));
  return names.reverse();
}

function storeOf({ source }: Mount): unknown {
  return source.origin?.kind === "store" ? source.origin.store : source;
}

function storeNames({ source: { origin } }: Mount, names: Names): Names {
  return origin?.kind === "store" && origin.root.length > 0 ? origin.root.concat(names) : names;
}
