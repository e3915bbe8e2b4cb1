/** The libp2p Worker's entry: it obeys the main isolate with one `Peer`. */
import { stretched } from "../../../../lib/time/slowdown.ts";
import { collectGarbage } from "../../../../lib/collect_garbage.ts";
import {
  Errno,
  type ErrnoName,
  errnoName,
  NineError,
  reasonOf,
  surviveAbandonedPromises,
  type WorkerScope,
} from "../../../../os/mod.ts";
import { supervised } from "../../../../lib/supervisor/mod.ts";
import type { FromWorker, Post, Request, ToWorker } from "../messages.ts";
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
const requests = new Map<number, AbortController>();

// `reportError` ends the Worker, and the supervisor starts another one.
scope.onmessage = ({ data }) => {
  if (data.type !== "start") {
    started.then((peer) => obey(peer, data)).catch(reportError);
    return;
  }
  started = Peer.start(data.settings, post);
  started.then(() => post({ type: "ready" }), reportError);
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
    case "carry":
      peer.dialler.carry(message.key, message.isDialler, message.address, message.port);
      return;
    case "hang up":
      return peer.links.hangUp(message.key, message.reason, message.onlyIdle);
    case "publish":
      return peer.gossip.publish(message.topic, message.data);
    case "verdict":
      return peer.gossip.decide(message.id, message.verdict);
    case "request":
      answer(peer, message.id, message.request);
      return;
    case "cancel":
      return requests.get(message.id)?.abort();
  }
}

async function answer({ dialler, links }: Peer, id: number, request: Request): Promise<void> {
  const aborter = new AbortController();
  const { signal } = aborter;
  requests.set(id, aborter);
  const maxMs = stretched(REQUEST_MS);
  using _timer = setTimeout(() => aborter.abort(new Error(`No answer within ${maxMs} ms`)), maxMs);
  try {
    if (request.type === "accept") await dialler.accept(request.fd, request.address, signal);
    else if (request.type === "dial") await dialler.dial(request.key, request.addresses, signal);
    else if (request.type === "dial through") await dialler.dialThrough(request.key, request.relay, signal);
    const stream = request.type === "open" ? await links.open(request.key, signal) : undefined;
    post({ type: "done", id, stream }, stream && [stream.port]);
  } catch (thrown) {
    const errno = errnoName(thrown instanceof NineError ? thrown.errno : Errno.EHOSTUNREACH) as ErrnoName;
    post({ type: "failed", id, errno, reason: reasonOf(signal.aborted ? signal.reason : thrown) });
  } finally {
    requests.delete(id);
  }
}
