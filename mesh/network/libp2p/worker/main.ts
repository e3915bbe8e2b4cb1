/** The libp2p Worker's entry: it obeys the main isolate with one `Peer`. */
import { onAbort } from "../../../../lib/async/or_aborted.ts";
import { stretched } from "../../../../lib/time/slowdown.ts";
import { collectGarbage } from "../../../../lib/collect_garbage.ts";
import {
  Errno,
  NineError,
  reasonOf,
  surviveAbandonedPromises,
  type WorkerScope,
} from "../../../../os/mod.ts";
import { CallChannel, invoke, supervised } from "../../../../lib/supervisor/mod.ts";
import type { FromWorker, MainCalls, Post, StreamEnd, ToWorker, WorkerCalls } from "../messages.ts";
import { Peer } from "./peer.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<ToWorker, FromWorker>;
const post: Post = (message, transfer) => scope.postMessage(message, transfer);
/** The time limit of a request. */
const REQUEST_MS = 15_000;
/** This often, the garbage is collected if the heap has grown by so much since the last time. */
const COLLECT = { ms: 30_000, bytes: 3 * 1024 * 1024 };

supervised();
surviveAbandonedPromises();
// Yamux writes from microtasks and listeners, also when its connection has just closed. Its streams end with that connection.
addEventListener("error", (event) => {
  if (event.error?.name === "StreamStateError") event.preventDefault();
});
// libp2p's decoders throw at the end of every packet, and a stack trace costs more than the packet.
Error.stackTraceLimit = 0;

let collectedBytes = 0;
setInterval(() => {
  if (Deno.memoryUsage().heapTotal < collectedBytes + COLLECT.bytes) return;
  collectGarbage();
  collectedBytes = Deno.memoryUsage().heapTotal;
}, COLLECT.ms);

let started: Promise<Peer>;
let calls: WorkerCalls;
const channel = new CallChannel({
  post: (call, transfer) => post({ type: "call", call }, transfer),
  serve: (call) => invoke(calls, call),
  argumentTransfers: ({ method, args }) =>
    method === "validate" ? [(args[0] as Uint8Array<ArrayBuffer>).buffer] : [],
  resultTransfers: (value, { method }) => method === "open" ? [(value as StreamEnd).port] : [],
});

// `reportError` ends the Worker, and the supervisor starts another one.
scope.onmessage = ({ data }) => {
  if (data.type !== "start") {
    started.then((peer) => obey(peer, data)).catch(reportError);
    return;
  }
  started = Peer.start(data.settings, post, channel.remote<MainCalls>());
  started.then((peer) => {
    calls = callsOf(peer);
    post({ type: "ready" });
  }, reportError);
};

function obey(peer: Peer, message: Exclude<ToWorker, { type: "start" }>): void {
  switch (message.type) {
    case "allow":
      return peer.allow(message.members, message.closedTo);
    case "announce":
      return peer.announce(message.addresses);
    case "reserve":
      return peer.reservations.want(message.relays);
    case "look":
      return peer.discovery?.ask();
    case "hang up":
      return peer.links.hangUp(message.key, message.reason, message.onlyIdle);
    case "publish":
      return peer.gossip.publish(message.topic, message.data);
    case "call":
      return channel.receive(message.call);
  }
}

function callsOf({ dialler, links }: Peer): WorkerCalls {
  return {
    accept: (fd, address) => withTimeout((signal) => dialler.accept(fd, address, signal)),
    dial: (key, addresses, cancel) => withTimeout((signal) => dialler.dial(key, addresses, signal), cancel),
    dialThrough: (key, relay, cancel) =>
      withTimeout((signal) => dialler.dialThrough(key, relay, signal), cancel),
    open: (key, cancel) => withTimeout((signal) => links.open(key, signal), cancel),
  };
}

/** Runs a request until it times out or is cancelled. Errors of libp2p become EHOSTUNREACH. */
async function withTimeout<T>(
  request: (signal: AbortSignal) => Promise<T>,
  cancel?: AbortSignal,
): Promise<T> {
  const aborter = new AbortController();
  const { signal } = aborter;
  const maxMs = stretched(REQUEST_MS);
  using _timer = setTimeout(() => aborter.abort(new Error(`No answer within ${maxMs} ms`)), maxMs);
  using _listener = onAbort(cancel, () => aborter.abort());
  try {
    return await request(signal);
  } catch (thrown) {
    const errno = thrown instanceof NineError ? thrown.errno : Errno.EHOSTUNREACH;
    throw new NineError(errno, reasonOf(signal.aborted ? signal.reason : thrown));
  }
}
