import type { ConnectedPeer, PeerIdentity } from "./connected_peers.ts";
import { NineError } from "../../../os/mod.ts";
import type { ExchangePart, Outcome } from "./wire/peer_connection.ts";
import type { PeerOpen } from "./wire/peer_frames.ts";

/** The silence allowed to a clone, which may be checking the contents of an earlier attempt. */
const CLONE_MS = 120_000;
/** The most clones served at once: each saturates the disk. */
const CLONES_MAX = 2;

export interface PeerRequestsOptions {
  /** Accepts an exchange that the peer begins; undefined if another exchange is bringing the same records. */
  sync(met: ConnectedPeer, open: Extract<PeerOpen, { do: "sync" }>): ExchangePart | undefined;
  /** Accepts a state transfer: `rejoin` takes the peer's state, `state` sends this one. */
  rejoin(met: ConnectedPeer, request: "rejoin" | "state"): ExchangePart;
  /** Whether this replica may take that peer's state. */
  isTrusted(peer: PeerIdentity): boolean;
  /** Whether that peer may make a clone that signs with this key. */
  mayAdmit(peer: PeerIdentity, volumeKey: string): boolean;
}

/** Accepts or refuses the channels that a peer opens. The order of the two keys decides which side begins exchanges. */
export class PeerRequests {
  readonly #options: PeerRequestsOptions;
  #clones = 0;

  constructor(options: PeerRequestsOptions) {
    this.#options = options;
  }

  /** `leads`: this side begins the exchanges with that peer. Throws EINVAL if the peer breaks the protocol. */
  answer(met: ConnectedPeer, open: PeerOpen, leads: boolean): ExchangePart | "busy" | "later" {
    const { sync, rejoin, isTrusted } = this.#options;
    const isPeersTurn = !leads && !met.isExchanging;
    switch (open.do) {
      case "sync":
        if (!isPeersTurn) throw new NineError("EINVAL", "The peer began an exchange out of turn");
        return sync(met, open) ?? "later";
      case "rejoin":
        return isPeersTurn && met.needsStateTransfer ? rejoin(met, "state") : "busy";
      case "state":
        // Without `isTrusted`, any peer could force its state on this side by claiming that records were deleted.
        return isPeersTurn && met.needsStateTransfer && isTrusted(met.peer) ? rejoin(met, "rejoin") : "busy";
      case "fetch":
        return { request: { do: "fetch" } };
      case "clone":
        return this.#clone(met, open);
    }
  }

  #clone(met: ConnectedPeer, { key, contents }: Extract<PeerOpen, { do: "clone" }>): ExchangePart | "busy" {
    const isAble = this.#clones < CLONES_MAX && !met.isCloning;
    if (!isAble || !this.#options.mayAdmit(met.peer, key)) return "busy";
    this.#clones++;
    met.isCloning = true;
    return {
      request: { do: "clone", key, contents },
      silentMs: CLONE_MS,
      onDone: () => {
        this.#clones--;
        met.isCloning = false;
      },
    };
  }
}

/** Whether a session failed because records were pruned: those that one side lacks, or those at which a fork begins. */
export function needsStateTransfer({ own }: Outcome): boolean {
  const ended = own !== undefined && "ended" in own ? own.ended : undefined;
  return ended?.kind === "gone" || ended?.kind === "fork" && !ended.isExact;
}
