import type { Stream } from "@libp2p/interface";
import { WINDOW_BYTES } from "../messages.ts";

/** Joins a stream of libp2p with a port to the main isolate. Neither side may be ahead of the other by more than a window. */
export function bridge(stream: Stream): MessagePort {
  const { port1: port, port2 } = new MessageChannel();
  let unconsumed = 0;
  /** Bytes that libp2p has taken, and that the main isolate still counts as on their way. */
  let held = 0;
  let isOpen = true;
  let isResuming = false;

  /** libp2p throws where the connection is gone. That ends this stream, not the Worker. */
  const attempt = (act: () => void) => {
    try {
      act();
    } catch (thrown) {
      stream.abort(thrown instanceof Error ? thrown : new Error(String(thrown)));
    }
  };
  /** Once either end has closed there is no pause: at most a window is left, and it has to get out. */
  const isFull = () => isOpen && stream.remoteWriteStatus === "writable" && unconsumed >= WINDOW_BYTES;
  const regulate = () => {
    // `resume` delivers first and opens the window afterwards, which would undo a pause made in between.
    if (isResuming) return;
    if (!isFull() && stream.readStatus === "paused") {
      isResuming = true;
      attempt(() => stream.resume());
      isResuming = false;
    }
    if (isFull() && stream.readStatus === "readable") stream.pause();
  };
  const acknowledge = () => {
    const sent = held - stream.writeBufferLength;
    if (!isOpen || sent <= 0) return;
    held -= sent;
    port.postMessage(sent);
  };
  const end = () => {
    if (!isOpen) return;
    isOpen = false;
    port.postMessage(null);
    port.close();
    regulate();
    stream.close().catch((thrown) => stream.abort(thrown));
  };

  stream.addEventListener("message", ({ data }) => {
    if (!isOpen) return;
    const copy = new Uint8Array(data.subarray());
    unconsumed += copy.byteLength;
    port.postMessage(copy.buffer, [copy.buffer]);
    regulate();
  });
  // "drain" says that libp2p is about to send some more, not that it has sent all.
  stream.addEventListener("drain", () => queueMicrotask(acknowledge));
  stream.addEventListener("idle", acknowledge);
  // These two come ahead of what a paused stream still holds. Only "end" comes behind it.
  stream.addEventListener("remoteCloseWrite", regulate);
  stream.addEventListener("close", regulate);
  stream.addEventListener("end", end);
  port.onmessage = ({ data }: MessageEvent<ArrayBuffer | number | null>) => {
    if (data === null) end();
    else if (typeof data === "number") {
      unconsumed -= data;
      regulate();
    } else if (stream.writeStatus === "writable") {
      held += data.byteLength;
      attempt(() => stream.send(new Uint8Array(data)));
      acknowledge();
    }
  };
  // The other end may have closed before these listeners were added.
  if (stream.readableEnded) end();
  return port2;
}
