/** The client of RFC 2131, section 4.4, as a pure function. */
import { backOffMs } from "../../os/mod.ts";
import { addressBytes, type Reply, type Request, TYPE } from "./dhcp_message.ts";

export interface Lease extends Pick<Reply, "address" | "router" | "nameServers" | "timeServers"> {
  readonly server: string;
  readonly prefix: number;
  readonly renewMs: number;
  readonly rebindMs: number;
  readonly endMs: number;
}

export interface State {
  /** `bound` includes the RFC's RENEWING and REBINDING, which differ only in the time. */
  readonly phase: "selecting" | "requesting" | "bound";
  readonly xid: number;
  /** Messages sent with this `xid`. */
  readonly tries: number;
  /** When the next `due` event is expected. */
  readonly dueMs: number;
  /** When the first request with this `xid` was sent. A lease counts from then. */
  readonly askedMs: number;
  readonly chosen?: Request["chosen"];
  /** The interface has this address. */
  readonly lease?: Lease;
}

/** `link`: a cable was plugged in, perhaps of another network. */
export type Event = { readonly kind: "due" | "link" } | { readonly kind: "reply"; readonly reply: Reply };

export interface Step {
  readonly state: State;
  readonly send?: { readonly request: Request; readonly to: string };
}

export const INITIAL: State = { phase: "selecting", xid: 0, tries: 0, dueMs: Infinity, askedMs: 0 };

const BROADCAST = "255.255.255.255";
/** Shorter than the RFC's 4 to 64 s: a switch drops the first seconds, and the node waits for the address. */
const RETRIES = { firstMs: 2000, lastMs: 32_000 };
const REQUESTS_MAX = 4;
const RENEW_PAUSE_MS_MIN = 60_000;
/** Keeps a server with absurd times from making the client flood the network. */
const LEASE_SEC_MIN = 10;
const RENEW_SEC_MIN = 2;

/** `random` is between 0 and 1. */
export function dhcpStep(state: State, event: Event, nowMs: number, random: number): Step {
  if (state.lease && nowMs >= state.lease.endMs) state = restart(undefined, nowMs, random);
  if (event.kind === "reply") return answered(state, event.reply, nowMs, random);
  const isHopeless = state.phase === "requesting" && state.tries >= REQUESTS_MAX;
  return transmit(
    event.kind === "link" || isHopeless ? restart(state.lease, nowMs, random) : state,
    nowMs,
    random,
  );
}

function answered(state: State, reply: Reply, nowMs: number, random: number): Step {
  const { type, xid, address, server } = reply;
  if (xid !== state.xid || state.tries === 0) return { state };
  if (state.phase === "selecting") {
    if (type !== TYPE.offer || server === undefined || !isUsable(address)) return { state };
    return transmit({ ...state, phase: "requesting", tries: 0, chosen: { address, server } }, nowMs, random);
  }
  if (state.phase === "requesting" && server !== undefined && server !== state.chosen!.server) {
    return { state };
  }
  if (type === TYPE.nak) return { state: restart(undefined, nowMs + RETRIES.firstMs, random) };
  if (type !== TYPE.ack || !isUsable(address) || reply.leaseSec === undefined) return { state };
  const lease = leaseOf(reply, server ?? state.chosen!.server, state.askedMs);
  return { state: { ...state, phase: "bound", xid: xidOf(random), tries: 0, dueMs: lease.renewMs, lease } };
}

function transmit(state: State, nowMs: number, random: number): Step {
  const { phase, xid, tries, chosen, lease } = state;
  const sent = { ...state, tries: tries + 1, askedMs: tries === 0 ? nowMs : state.askedMs };
  if (phase === "bound") {
    const { address, server, rebindMs, endMs } = lease!;
    const [to, untilMs] = nowMs < rebindMs ? [server, rebindMs] : [BROADCAST, endMs];
    const dueMs = Math.min(nowMs + Math.max((untilMs - nowMs) / 2, RENEW_PAUSE_MS_MIN), untilMs);
    return { state: { ...sent, dueMs }, send: { request: { type: TYPE.request, xid, ciaddr: address }, to } };
  }
  const dueMs = Math.min(nowMs + backOffMs(RETRIES, tries + 1, random), lease?.endMs ?? Infinity);
  const request: Request = phase === "selecting"
    ? { type: TYPE.discover, xid }
    : { type: TYPE.request, xid, chosen };
  return { state: { ...sent, dueMs }, send: { request, to: BROADCAST } };
}

function restart(lease: Lease | undefined, dueMs: number, random: number): State {
  return { ...INITIAL, xid: xidOf(random), dueMs, lease };
}

function leaseOf(reply: Reply, server: string, fromMs: number): Lease {
  const { address, mask, router, nameServers, timeServers } = reply;
  const leaseSec = Math.max(reply.leaseSec!, LEASE_SEC_MIN);
  const before = (endSec: number, sec: number | undefined) =>
    sec! >= RENEW_SEC_MIN && sec! < endSec ? sec : undefined;
  const rebindSec = before(leaseSec, reply.rebindSec) ?? leaseSec * 0.875;
  const renewSec = before(rebindSec, reply.renewSec) ?? Math.min(leaseSec / 2, rebindSec);
  const [renewMs, rebindMs, endMs] = [renewSec, rebindSec, leaseSec].map((sec) => fromMs + sec * 1000);
  return {
    address,
    prefix: prefixOf(mask),
    router,
    nameServers,
    timeServers,
    server,
    renewMs,
    rebindMs,
    endMs,
  };
}

function prefixOf(mask = "255.255.255.0"): number {
  return Math.clz32(~addressBytes(mask).reduce((bits, byte) => bits << 8 | byte));
}

/** Not "this network", loopback, multicast or broadcast. */
function isUsable(address: string): boolean {
  const [first] = addressBytes(address);
  return first !== 0 && first !== 127 && first < 224;
}

function xidOf(random: number): number {
  return random * 2 ** 32 >>> 0;
}
