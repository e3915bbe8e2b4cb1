/** The Worker of `runBroker`. It answers calls until none has come for a while, and then posts the addresses that it knows. */
import { c, POLLIN } from "../../../../os/libc/mod.ts";
import { errnoOf } from "../../../../os/mod.ts";
import { pause } from "../../../async/pause.ts";
import { FOR_NAMES } from "../seccomp.ts";
import type { Mandate } from "./broker.ts";
import { changeFile } from "./change_file.ts";
import { Notification } from "./notification.ts";
import { Sockets } from "./sockets.ts";

const IDLE_MS = 10_000;
/** A server of the whole network connects often, and stands still while this Worker starts. */
const NETWORK_IDLE_MS = 300_000;
/** For so long, calls that follow each other closely may keep the answers to lookups waiting. */
const TURN_MS = 10;
const CLOSING_MS = 50;

const scope = self as unknown as Pick<Worker, "onmessage" | "postMessage">;

scope.onmessage = async ({ data: mandate }: MessageEvent<Mandate>) => {
  const sockets = new Sockets(mandate);
  const polled = Int32Array.of(mandate.listener, POLLIN);
  const idleMs = mandate.network ? NETWORK_IDLE_MS : IDLE_MS;
  for (;;) {
    // The answers to a server's lookups need the event loop.
    const { servesNames } = sockets;
    const count = servesNames ? await pollBesideNames(polled, idleMs) : c.poll(polled, 1, idleMs);
    if (count <= 0 && servesNames) continue;
    if (count <= 0 || !(polled[1] >>> 16 & POLLIN)) break;
    using notification = Notification.receive(mandate.listener);
    if (notification === undefined) continue;
    try {
      const isOfSocket = ["connect", "bind", ...FOR_NAMES].includes(notification.call);
      if (isOfSocket) notification.answer(await sockets.answer(notification));
      else {
        changeFile(notification, mandate.writable);
        notification.answer("done");
      }
    } catch (thrown) {
      notification.refuse(errnoOf(thrown));
    }
  }
  // The server may have ended amid lookups. Their descriptors would outlive this Worker.
  while (sockets.servesNames) await pause(CLOSING_MS);
  scope.postMessage(sockets.known);
};

let yieldedMs = 0;

/** One lookup makes several calls in a row. A wait in a thread for each would cost more than the calls. */
async function pollBesideNames(polled: Int32Array<ArrayBuffer>, idleMs: number): Promise<number> {
  if (performance.now() - yieldedMs < TURN_MS && c.poll(polled, 1, 1) > 0) return 1;
  const count = await c.pollInThread(polled, 1, idleMs);
  yieldedMs = performance.now();
  return count;
}
