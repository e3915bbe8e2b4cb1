import type { Key, Member } from "../../membership/mod.ts";
import { reasonOf } from "../../../os/mod.ts";
import type { PeerStream } from "../../network/connections/mod.ts";
import type { Exports } from "../exports/mod.ts";
import type { MeshPart, RunningMesh } from "../../runtime/mod.ts";
import { type PeerHost, type PeerTrees, peerTrees } from "./peer_trees.ts";
import { PeerLeases } from "./leases/peer_leases.ts";

/** Members and this node mount each other: `/n/NODE` here, and this node's exports there. */
export class MountedPeers implements MeshPart {
  readonly #node: PeerHost;
  readonly #mesh: RunningMesh;
  readonly #exports: Exports;
  readonly #trees: PeerTrees;
  readonly #onError: (about: string, reason: string) => void;
  readonly #shown = new Set<Key>();
  readonly #startedMs = Date.now();

  constructor(
    node: PeerHost,
    mesh: RunningMesh,
    exports: Exports,
    onError: (about: string, reason: string) => void,
  ) {
    this.#node = node;
    this.#mesh = mesh;
    this.#exports = exports;
    this.#onError = onError;
    this.#trees = peerTrees(node, (name, by) => {
      onError(name, `/n/${name} is ${by}, as lux9.yaml says: the tree of the node ${name} is not shown`);
    });
  }

  /** Mounts the current members, each under its current name. */
  changed(): void {
    const { kept } = this.#mesh;
    this.#exports.setRelays(kept.members.flatMap(({ name, role }) => role === "relay" ? [name] : []));
    const others = kept.self?.removed
      ? []
      : kept.members.filter(({ key, role }) => key !== kept.key && role !== "relay");
    for (const key of this.#shown) if (!others.some((one) => one.key === key)) this.#remove(key);
    for (const { key, name } of others) {
      this.#shown.add(key);
      const connect = (signal: AbortSignal) => this.#mesh.connect(key, "9p", signal);
      this.#trees.add({ key, name, connect, presence: () => this.#presence(key) })
        .catch((thrown) => this.#onError(name, `/n/${name} cannot be mounted: ${reasonOf(thrown)}`));
    }
  }

  met({ key }: Member): void {
    this.#trees.retry(key);
  }

  lost({ key }: Member): void {
    this.#trees.giveUp(key);
  }

  take({ kind, duplex }: PeerStream, { name }: Member): boolean {
    if (kind !== "9p" || this.#node.serve === undefined) return false;
    this.#node.serve(duplex, {
      address: `mesh!${name}`,
      strict: false,
      identify: () => this.#exports.user(name),
      serveLeases: (session) => new PeerLeases(session, this.#node, this.#exports),
    });
    return true;
  }

  close(): void {
    for (const key of this.#shown) this.#remove(key);
  }

  #presence(key: Key): { isThere: boolean; sinceMs: number } {
    const peer = this.#mesh.peer(key);
    // A paused mesh has no peers. Its attempt to connect fails at once, and says so.
    return { isThere: peer?.way !== "away", sinceMs: peer?.since ?? this.#startedMs };
  }

  #remove(key: Key): void {
    this.#shown.delete(key);
    this.#trees.remove(key);
  }
}
