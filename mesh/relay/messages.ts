/** Messages between the main isolate and the Worker with libp2p. Keys are 64 hex characters; ports are transferred. */
export type ToWorker =
  /** Comes first. `secret` is the member's key as PEM. */
  | { type: "start"; secret: string }
  /** A proven stream to a member, for libp2p to run on. One of both ends is the dialler. */
  | { type: "carry"; key: string; isDialler: boolean; port: MessagePort }
  /** Asks a connected relay to pass other members on to this node. */
  | { type: "reserve"; id: number; relay: string }
  /** Opens a stream to `key` through `relay`. */
  | { type: "connect"; id: number; relay: string; key: string };

export type FromWorker =
  | { type: "ready" }
  /** An answer to `reserve`, or to `connect`, which has a port. */
  | { type: "done"; id: number; port?: MessagePort }
  | { type: "failed"; id: number; reason: string }
  /** An incoming relayed stream. libp2p has proven the key from end to end. */
  | { type: "incoming"; key: string; port: MessagePort };

/**
 * The flow-control window of a stream between the isolates. Such a stream is a MessagePort: an ArrayBuffer is data, a number
 * acknowledges that many bytes, null is the end.
 */
export const WINDOW_BYTES = 1024 * 1024;
