import { pathOf } from "../../9p/mod.ts";
import { namesIn, type Namespace } from "../../namespace/mod.ts";
import { volumeStore } from "../../node/policies/origins.ts";
import { isWithin } from "../../os/mod.ts";
import type { Authorship } from "../../servers/volume/mod.ts";

type Node = Parameters<Namespace["path"]>[0];
type Mount = NonNullable<Node["mount"]>;

/** A part of the tree in which other nodes can write: their own tree, a shared volume, or a folder that is exported for writing. */
export interface Place {
  /** Whether another machine stores it. */
  readonly isForeign: boolean;
  /** Whether the mount that shows the file is no member of a union, and has no mount below it. */
  readonly isPlain: boolean;
  /** For messages, as in "the shared volume team". */
  readonly name: string;
  contains(stored: object): boolean;
  /** Defined if the file's volume knows that this node wrote its present version. */
  authorship(): Authorship | undefined;
}

/** Where a file is kept, in terms that outlast a restart and are the same through every bind. */
export interface Location {
  readonly store: string;
  readonly path: string;
  /** Whether the file is in a snapshot. */
  readonly isPast?: boolean;
}

export interface PlacesOptions {
  readonly namespace: Namespace;
  writableExports(): readonly string[];
  isShared(volume: string): boolean;
  authorshipOf(volume: string, file: object): Authorship | undefined;
}

/** Finds the place and the location of a stored file, which is a node of the namespace. */
export class Places {
  constructor(readonly options: PlacesOptions) {}

  /** Undefined if no other node can write the file. */
  of(stored: object): Place | undefined {
    const { namespace, writableExports, isShared, authorshipOf } = this.options;
    const { mount, inner } = backingsOf(stored)[0] ?? {};
    if (!mount) return undefined;
    const { source, point } = mount;
    const isPlain = point.members.length <= 1 && point.children.size === 0;
    if (source.isForeign) {
      const contains = (other: object) => backingsOf(other).some(({ mount }) => mount?.source === source);
      return {
        isForeign: true,
        isPlain,
        name: "another machine's tree",
        contains,
        authorship: () => undefined,
      };
    }
    const volume = volumeOf(mount);
    const shared = volume !== undefined && isShared(volume) ? volume : undefined;
    const exports = writableExports().filter((path) => this.#isExportedBy(path, stored));
    if (shared === undefined && exports.length === 0) return undefined;
    return {
      isForeign: false,
      isPlain,
      name: exports.length > 0 ? `the writable export ${exports[0]}` : `the shared volume ${shared}`,
      contains: (other) =>
        (shared === undefined || backingsOf(other).some(({ mount }) => volumeOf(mount) === shared)) &&
        exports.every((path) => namespace.isExportable(other as Node) && this.#isExportedBy(path, other)),
      // A volume takes a write through an export for this node's.
      authorship: () => exports.length === 0 ? authorshipOf(shared!, inner!) : undefined,
    };
  }

  /** A file in a snapshot has the location that it had in the volume. */
  locationOf(stored: object): Location | undefined {
    const { mount, inner } = backingsOf(stored)[0] ?? {};
    if (!mount) return undefined;
    const names = namesIn(mount.server, inner!);
    const { origin } = mount.source;
    if (origin?.kind === "store") return { store: origin.store, path: pathOf([...origin.root, ...names]) };
    if (origin?.kind === "snapshots") {
      return { store: origin.store, path: pathOf(names.slice(1)), isPast: true };
    }
    let first = mount;
    while (first.bound) first = first.bound;
    return { store: `mount ${first.label}`, path: pathOf(names) };
  }

  /** The file's number in its store, which a rename keeps. */
  numberOf(stored: object): string {
    const { mount, inner } = backingsOf(stored)[0];
    return `${mount!.server.qid(inner!).path}`;
  }

  #isExportedBy(exported: string, stored: object): boolean {
    return this.options.namespace.aliases.ofNode(stored as Node).some((names) =>
      isWithin(pathOf(names), exported)
    );
  }
}

function backingsOf(stored: object): readonly Pick<Node, "mount" | "inner">[] {
  return (stored as Node).point?.backings ?? [stored as Node];
}

function volumeOf(mount: Mount | undefined): string | undefined {
  const origin = mount?.source.origin;
  const prefix = volumeStore("");
  return origin && origin.kind !== "mirror" && origin.store.startsWith(prefix)
    ? origin.store.slice(prefix.length)
    : undefined;
}
