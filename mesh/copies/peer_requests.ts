import type { CopyPeer, Met } from "./met_peers.ts";
import { NineError } from "../../os/mod.ts";
import type { Outcome, Part } from "./wire/peer_connection.ts";
import type { PeerOpen } from "./wire/peer_frames.ts";

/** A new copy may look for so long through what an earlier try brought. */
const CLONE_MS = 120_000;
/** New copies that are made of this one at a time: each takes the disk for itself. */
const CLONES_MAX = 2;

export interface PeerRequestsOptions {
  /** Takes part in an exchange that the peer begins, which has `has`; undefined where somebody else brings the same. */
  sync(met: Met, open: Extract<PeerOpen, { do: "sync" }>): Part | undefined;
  /** One of both is to take the other one's state. */
  rejoin(met: Met, wish: "rejoin" | "state"): Part;
  /** Whether this copy may take that peer's state. */
  isTrusted(peer: CopyPeer): boolean;
  /** Whether that peer may have a new copy that writes with this key. */
  mayLetIn(peer: CopyPeer, volumeKey: string): boolean;
}

/** What this side does where a peer begins something. Which of the two begins exchanges is settled by their keys. */
export class PeerRequests {
  readonly #options: PeerRequestsOptions;
  #clones = 0;

  constructor(options: PeerRequestsOptions) {
    this.#options = options;
  }

  /** `leads`: this side begins exchanges with it. Throws EINVAL for what no peer does. */
  answer(met: Met, open: PeerOpen, leads: boolean): Part | "busy" | "later" {
    const { sync, rejoin, isTrusted } = this.#options;
    const isPeersTurn = !leads && !met.isExchanging;
    switch (open.do) {
      case "sync":
        if (!isPeersTurn) throw new NineError("EINVAL", "The peer began an exchange out of turn");
        return sync(met, open) ?? "later";
      case "rejoin":
        return isPeersTurn && met.isGone ? rejoin(met, "state") : "busy";
      case "state":
        // Whoever says that records are gone could have this side take any state.
        return isPeersTurn && met.isGone && isTrusted(met.peer) ? rejoin(met, "rejoin") : "busy";
      case "fetch":
        return { wish: { do: "fetch" } };
      case "clone":
        return this.#clone(met, open);
    }
  }

  #clone(met: Met, { key, contents }: Extract<PeerOpen, { do: "clone" }>): Part | "busy" {
    const isAble = this.#clones < CLONES_MAX && !met.isCloning;
    if (!isAble || !this.#options.mayLetIn(met.peer, key)) return "busy";
    this.#clones++;
    met.isCloning = true;
    return {
      ...{ wish: { do: "clone", key, contents }, silentMs: CLONE_MS },
      onDone: () => {
        this.#clones--;
        met.isCloning = false;
      },
    };
  }
}

/** Whether a session ended as records are gone that one of both lacks. */
export function isGone({ own }: Outcome): boolean {
  return own !== undefined && "ended" in own && own.ended?.kind === "gone";
}
