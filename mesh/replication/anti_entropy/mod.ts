/**
 * Keeps the replicas of a shared volume equal by anti-entropy, over streams that close when idle. To users a replica is a "copy".
 *
 * A record passes these classes from the wire to the store, and the same ones in reverse to leave:
 *
 * 1. `PeerLink`, `PeerConnection` (wire/): frames on one stream; channels, hints and timeouts for one peer.
 * 2. `ExchangeDriver`: gives one exchange its command, and then passes only messages.
 * 3. `ExchangePort`, `ExchangePorts` (state/volume): the main isolate's ends of the exchanges.
 * 4. `ExchangeSessions` (state/copies): the Worker's ends, each with a `Session` of state/sync.
 * 5. `ReplicaStore` (state/copies): the replica as one session sees it.
 * 6. `ReplicaWriter` (state/copies): takes the received records into documents and index.
 * 7. `ReplicaRows` (state/store): the database's rows about the other replicas.
 *
 * Above them, `MeshVolumes` and `MeshVolume` (mesh/replication/shares) decide which volumes are replicated with whom. Each open volume
 * has one `AntiEntropy`, which dials, exchanges and closes when the pure `StreamSchedule` says so.
 *
 * `has`, in frames and in the code, is a replica's heads: the number of its records and a digest of them.
 *
 * @module
 */
export { AntiEntropy } from "./anti_entropy.ts";
export { refuseAsPaused } from "./wire/refuse_as_paused.ts";
export { type Heads, SealedHeads } from "./wire/sealed_heads.ts";
export { OwnHolding } from "./holding/own_holding.ts";
export type { PeerState } from "./holding/peer_states.ts";
export type { Amount, Holding } from "./wire/peer_frames.ts";
export { writeUnconfirmed } from "./unconfirmed.ts";
export { isAuthority, takenWork, volumeRights, workOf } from "./volume_rights.ts";
export { chooseContents } from "./choose_contents.ts";
export { firstCopy } from "./first_copy/first_copy.ts";
export { PeerChoices } from "./holding/peer_choices.ts";
