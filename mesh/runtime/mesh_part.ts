import type { Key, Member } from "../membership/mod.ts";
import type { PeerStream } from "../network/connections/mod.ts";

/** A part of the node that uses the mesh. It implements the events that it needs. */
export interface MeshPart {
  /** The membership or this node's settings have changed. */
  changed?(): void;
  /** A member is there now, has restarted, is reached another way, or has changed between the releases with and without libp2p. */
  met?(member: Member): void;
  /** A member's process has restarted so fast that it was never away. `met` follows. */
  restarted?(key: Key): void;
  /** A member has become unreachable. */
  lost?(member: Member): void;
  /** `isNeighbour` has changed for some of `peers`. */
  neighboursChanged?(): void;
  /** Offers a member's incoming stream. Returns whether this part took it. */
  take?(stream: PeerStream, member: Member): boolean;
  /** Holds back an incoming stream: no part gets it until the returned promise resolves. It must not reject. */
  delay?(stream: PeerStream): Promise<unknown> | undefined;
  /** Further addresses of this node, which are announced. */
  mapped?(): readonly string[];
  /** Called before the connections close, in the reverse order of `use`. */
  close?(): void | Promise<void>;
}
