/**
 * Prints the blocks of /agreed as they are gossiped. It uses js-libp2p alone, and nothing of Lux9 (docs/design/protocols.md).
 *
 *     lux9 --home ~/watcher join "$(lux9 invite --role reader)" --name watcher
 *     deno run -A docs/examples/watch_blocks.ts ~/watcher/mesh/key [/ip4/HOST/tcp/5641 …]
 */
import { generateKeyPairFromSeed } from "@libp2p/crypto/keys";
import { gossipsub, StrictNoSign } from "@libp2p/gossipsub";
import { identify } from "@libp2p/identify";
import { mdns } from "@libp2p/mdns";
import { noise } from "@libp2p/noise";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { createPrivateKey } from "node:crypto";
import { readFileSync } from "node:fs";
import { argv } from "node:process";

// The file is an Ed25519 key in PKCS#8, which ends with the seed.
const seed = createPrivateKey(readFileSync(argv[2])).export({ format: "der", type: "pkcs8" }).subarray(-32);
const peer = await createLibp2p({
  start: false,
  privateKey: await generateKeyPairFromSeed("Ed25519", new Uint8Array(seed)),
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  peerDiscovery: [mdns()],
  services: { identify: identify(), pubsub: gossipsub({ globalSignaturePolicy: StrictNoSign }) },
});
const { pubsub } = peer.services;

// Nodes of other meshes answer too, and refuse this key.
peer.addEventListener("peer:discovery", ({ detail: { id } }) => {
  peer.dial(id).catch((error) => console.error(`no connection with ${id}: ${error.message}`));
});
// The topic is lux9/MESH/blocks. Nodes name it when they connect, or when /agreed is first used.
pubsub.addEventListener("subscription-change", ({ detail: { peerId, subscriptions } }) => {
  for (const { topic } of subscriptions.filter(({ topic }) => /^lux9\/\w+\/blocks$/.test(topic))) {
    pubsub.subscribe(topic);
    console.error(`listening to ${peerId}`);
  }
});
pubsub.addEventListener("message", ({ detail: { data } }) => {
  for (const { author, number, payload } of JSON.parse(new TextDecoder().decode(data)).blocks) {
    console.log(JSON.stringify({ author, number, changes: JSON.parse(payload).changes }));
  }
});
await peer.start();
console.error("looking for nodes with private addresses in this network; name others as /ip4/HOST/tcp/5641");
for (const address of argv.slice(3)) await peer.dial(multiaddr(address));
