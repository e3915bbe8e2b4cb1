/** A stock libp2p peer that sends invalid gossip, and then a flood until it is killed: `flooder.ts KEY_FILE MULTIADDR`. */
import { generateKeyPairFromSeed } from "@libp2p/crypto/keys";
import { gossipsub, StrictNoSign } from "@libp2p/gossipsub";
import { identify } from "@libp2p/identify";
import { noise } from "@libp2p/noise";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { createPrivateKey } from "node:crypto";
import { until } from "../support/slowness.ts";

const [keyFile, address] = Deno.args;
const der = createPrivateKey(Deno.readTextFileSync(keyFile)).export({ format: "der", type: "pkcs8" });
const peer = await createLibp2p({
  privateKey: await generateKeyPairFromSeed("Ed25519", new Uint8Array(der.subarray(-32))),
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  services: { identify: identify(), pubsub: gossipsub({ globalSignaturePolicy: StrictNoSign }) },
});
const { pubsub } = peer.services;
const router = pubsub as unknown as { sendRpc(peer: string, rpc: object): boolean };

/** One message of nonsense, and from a moment later thousands on a topic that does not exist. */
pubsub.addEventListener("subscription-change", async ({ detail: { peerId, subscriptions } }) => {
  const presence = subscriptions.find(({ topic }) => topic.endsWith("/presence"))?.topic;
  if (presence === undefined) return;
  const send = (topic: string, length: number) => {
    const messages = Array.from({ length }, () => ({ topic, data: new Uint8Array(1) }));
    return router.sendRpc(`${peerId}`, { subscriptions: [], messages });
  };
  // The node's topics may arrive before this peer's own stream is open. Until then, gossipsub drops what it is given.
  await until("the gossip stream is open", () => send(presence, 1), 20_000);
  setInterval(() => send("noise", 3000), 1500);
});
await peer.dial(multiaddr(address));
