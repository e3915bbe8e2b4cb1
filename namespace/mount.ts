import {
  type FileServer,
  pathOfText,
  type Principals,
  type Qid,
  type U64,
  type User,
  type Watch,
} from "../9p/mod.ts";
import type { NamesBehind, Origin } from "./aliases.ts";
import { Node } from "./node.ts";
import type { Point } from "./point.ts";

const LOW = 2 ** 32;
/** The salt keeps the highest bit, which a server may use to order its files. */
const SALTED_HIGH = 0x0fffff;

/** A file server as the namespace sees it. Everything that is bound from one server shares one source. */
export class Source {
  /** See `MountOptions.isExclusive`. */
  isExclusive = false;
  /** See `MountOptions.isForeign`. */
  isForeign = false;
  watch: Watch | undefined;
  origin: Origin | undefined;
  namesBehind: NamesBehind | undefined;
  /** See `MountOptions.aclIds`. */
  aclIds: Principals | undefined;
  readonly #saltLow: number;
  readonly #saltHigh: number;
  /** Maps foreign paths of 2^53 and above to smaller ones. */
  readonly #large = new Map<bigint, number>();

  /**
   * `salt` distinguishes this source's files and must survive a restart, as its mount path does. Global paths
   * stay as they are, so that a file has one qid by whatever server it is reached.
   */
  constructor(readonly server: FileServer<object>, salt: string) {
    const hash = server.hasGlobalQids ? 0 : pathOfText(salt);
    this.#saltLow = hash >>> 0;
    this.#saltHigh = Math.floor(hash / LOW);
  }

  /**
   * Maps the server's qid.path to the namespace's: unique and stable, below 2^53 (rule R44). XOR keeps the
   * files of one source apart for certain; two sources with 52-bit salts of their own collide with a chance
   * of files × files / 2^52.
   */
  path(foreign: U64): number {
    const path = typeof foreign === "number" ? foreign : this.#fold(foreign);
    const high = Math.floor(path / LOW);
    return (high ^ (this.#saltHigh & SALTED_HIGH)) * LOW + ((path ^ this.#saltLow) >>> 0);
  }

  qid(foreign: Qid): Qid {
    return { type: foreign.type, version: foreign.version, path: this.path(foreign.path) };
  }

  #fold(foreign: bigint): number {
    return this.#large.getOrInsertComputed(foreign, () => pathOfText(foreign.toString()));
  }
}

/** One tree in the namespace: a source, from one of its directories (or files) on. */
export class Mount {
  static #count = 0;
  /** Unique among the mounts of this process. */
  readonly id = ++Mount.#count;
  readonly #nodes = new WeakMap<object, Node>();

  /**
   * `bound` is the mount that this one shows a part of, where it is a bind. `isExportable`: other nodes may be allowed to
   * see it. `label` is how people named it. New names in a union go to the first member with `create`; where none has it, to
   * the one that the union began with, for which it is undefined. With `skipsAway`, a union leaves it out while it is away.
   * `root` changes only if the folder of a union's member is replaced: see `inMember`.
   */
  constructor(
    readonly source: Source,
    public root: object,
    readonly point: Point,
    readonly label: string,
    readonly addedBy: User,
    public create: boolean | undefined,
    readonly isExportable: boolean | "by grant",
    readonly bound?: Mount,
    public skipsAway = false,
  ) {}

  get server(): FileServer<object> {
    return this.source.server;
  }

  /** Whether `other`, which may be of another namespace, shows the same tree in the same way. */
  equals(other: Mount): boolean {
    const { server, bound } = this;
    return server === other.server && this.label === other.label && this.create === other.create &&
      this.skipsAway === other.skipsAway && this.point.path === other.point.path &&
      (bound && other.bound ? bound.equals(other.bound) : bound === other.bound) &&
      (this.root === other.root || server.qid(this.root).path === server.qid(other.root).path);
  }

  /** The one node for a place of the server. */
  node(inner: object): Node {
    let node = this.#nodes.get(inner);
    if (!node) this.#nodes.set(inner, node = new Node(this, inner));
    return node;
  }
}
