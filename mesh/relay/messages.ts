/** What the main isolate and the Worker with libp2p tell each other. Keys are 64 hex characters; ports go along. */
export type ToWorker =
  /** Comes first. `secret` is the member's key as PEM. */
  | { type: "start"; secret: string }
  /** A proven stream to a member, for libp2p to run on. One of both ends is the dialler. */
  | { type: "carry"; key: string; isDialler: boolean; port: MessagePort }
  /** Asks a member, to whom a stream is carried, to let others come through it. */
  | { type: "reserve"; id: number; relay: string }
  /** Opens a stream to `key` through `relay`. */
  | { type: "connect"; id: number; relay: string; key: string };

export type FromWorker =
  | { type: "ready" }
  /** An answer to `reserve`, or to `connect`, which has a port. */
  | { type: "done"; id: number; port?: MessagePort }
  | { type: "failed"; id: number; reason: string }
  /** Somebody has opened a stream through a relay. libp2p has proven the key, from one end to the other. */
  | { type: "incoming"; key: string; port: MessagePort };

/**
 * A stream between the isolates is a MessagePort: an ArrayBuffer is data, a number says how many bytes were consumed, null is
 * the end. So many bytes may be on their way.
 */
export const WINDOW_BYTES = 1024 * 1024;
