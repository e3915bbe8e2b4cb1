import { publicKeyFromRaw } from "@libp2p/crypto/keys";
import type { PeerId } from "@libp2p/interface";
import { peerIdFromPublicKey } from "@libp2p/peer-id";

/** A member's peer id contains its Ed25519 key. */
export function peerOf(key: string): PeerId {
  return peerIdFromPublicKey(publicKeyFromRaw(Uint8Array.fromHex(key)));
}

/** Undefined for a peer id of another type, which no member has. */
export function keyOf(peer: PeerId): string | undefined {
  return peer.type === "Ed25519" ? peer.publicKey.raw.toHex() : undefined;
}
