import type { GossipSubComponents } from "@libp2p/gossipsub";
import type { Upgrader } from "@libp2p/interface";
import type { AddressManager, TransportManager } from "@libp2p/interface-internal";

/** The inner parts of libp2p, which it hands to transports and services. */
export interface Components extends GossipSubComponents {
  readonly upgrader: Upgrader;
  readonly transportManager: TransportManager;
  readonly addressManager: AddressManager;
}
