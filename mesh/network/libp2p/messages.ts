import type { CallMessage } from "../../../lib/supervisor/mod.ts";
import type { Link, P2pOptions, Verdict } from "./types.ts";

/** Messages between the main isolate and the Worker. Keys are 64 hex characters; ports are transferred. */
export type ToWorker =
  /** Comes first. */
  | { type: "start"; settings: Settings }
  /** Members and topics travel together, so that a new member never gets a topic that is closed to it. */
  | { type: "allow"; members: readonly string[]; closedTo: ReadonlyMap<string, readonly string[]> }
  | { type: "announce"; addresses: readonly Endpoint[] }
  | { type: "reserve"; relays: readonly string[] }
  | { type: "look" }
  | { type: "hang up"; key: string; reason: string; onlyIdle: boolean }
  | { type: "publish"; topic: string; data: Uint8Array }
  | { type: "call"; call: CallMessage };

/** The Worker's methods, which the main isolate calls. */
export interface WorkerCalls {
  /** This call cannot be cancelled, since the descriptor is lent until the Worker answers or exits. */
  accept(fd: number, address: string): Promise<void>;
  dial(key: string, addresses: readonly Endpoint[], signal?: AbortSignal): Promise<void>;
  dialThrough(key: string, relay: string, signal?: AbortSignal): Promise<void>;
  open(key: string, signal?: AbortSignal): Promise<StreamEnd>;
}

/** The main isolate's methods, which the Worker calls. */
export interface MainCalls {
  /** Judges a message of gossip. The buffer of `data` is transferred. */
  validate(data: Uint8Array, topic: string, from: string, signal: AbortSignal): Promise<Verdict>;
}

export type FromWorker =
  | { type: "ready" }
  | { type: "call"; call: CallMessage }
  | { type: "incoming"; key: string; stream: StreamEnd }
  | { type: "link"; link: Link }
  | { type: "unlink"; key: string; reason: string; isSilent: boolean }
  | { type: "latency"; key: string; latencyMs: number }
  | { type: "twin"; key: string }
  | { type: "found"; key: string; addresses: readonly Endpoint[] }
  | { type: "reserved"; relays: readonly string[] }
  | { type: "offence"; offence: Offence }
  | { type: "report"; message: string; key?: string };

export type Post = (message: FromWorker, transfer?: Transferable[]) => void;

export type Settings = Pick<P2pOptions, "secret" | "run" | "relay" | "mdns" | "beatMs">;

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export interface StreamEnd {
  readonly port: MessagePort;
  /** Of the connection that carries the stream. */
  readonly address: string;
}

/** Something that a peer did and should not have. */
export type Offence =
  /** `key` is undefined for a peer id that is no Ed25519 key. */
  | { kind: "no member"; key: string | undefined; address: string }
  /** `topic` is undefined for traffic that belongs to no topic of this node. */
  | { kind: "flood" | "invalid"; key: string; topic: string | undefined; isMuted: boolean };

export const RELAYED = "relayed";

/** How long the gossip of a member is dropped after too many offences. */
export const MUTE_MS = 60_000;

/**
 * The flow-control window of a stream between the isolates. Such a stream is a MessagePort: an ArrayBuffer is data, a number
 * acknowledges that many bytes, null is the end.
 */
export const WINDOW_BYTES = 1024 * 1024;
