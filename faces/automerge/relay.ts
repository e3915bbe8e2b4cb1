import type { RemoteFile } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { pause } from "../../lib/async/pause.ts";
import { Serial } from "../../lib/async/serial.ts";
import { type Control, frameOf, MESSAGE_BYTES_MAX, SyncFrames } from "../../lib/io/sync_frames.ts";
import type { Tokens } from "../access/mod.ts";
import { rightOn } from "../client/documents/mod.ts";
import type { Caller } from "../http/mod.ts";

/** A WebSocket cannot be told to wait, so a client that sends faster than the server takes it is disconnected. */
const WAITING_BYTES_MAX = 2 * MESSAGE_BYTES_MAX;
const FRAME_OVERHEAD = 1024;
const UNSENT_BYTES_MAX = 256 * 1024;
const DRAIN_MS = 50;
const READ_BYTES = 32 * 1024;
/** RFC 6455, 7.4.1. */
const Close = { UNSUPPORTED: 1003, POLICY: 1008, TOO_BIG: 1009, ERROR: 1011, TRY_AGAIN: 1013 } as const;

/** Joins a WebSocket to a stream of the server `documents`, until one of them or the link ends. It never rejects. */
export async function relay(
  socket: WebSocket,
  stream: RemoteFile,
  { token, files, ended }: Caller,
  links: Tokens,
): Promise<void> {
  const { id, folder, write } = token.documents!;
  const failed = new AbortController();
  const signal = AbortSignal.any([ended, failed.signal]);
  const writes = new Serial();
  const settled = Promise.withResolvers<unknown>();
  // `ended` comes up to a second after a revocation.
  const isOpen = () => socket.readyState === WebSocket.OPEN && !signal.aborted && links.works(token);
  let waitingBytes = 0;

  function pass(body: Uint8Array | Control): void {
    const frame = frameOf(body);
    waitingBytes += frame.length + FRAME_OVERHEAD;
    writes.run(async () => {
      for (let at = 0; at < frame.length;) at += await stream.write(0, frame.subarray(at), signal);
      waitingBytes -= frame.length + FRAME_OVERHEAD;
    }).catch(() => failed.abort());
  }

  pass({ kind: "link", id, canWrite: write });
  socket.binaryType = "arraybuffer";
  socket.onopen = settled.resolve;
  // The server ends the stream when it has taken all messages before this empty one.
  socket.onclose = socket.onerror = () => settled.resolve(pass(new Uint8Array()));
  socket.onmessage = ({ data }) => {
    if (!isOpen()) return;
    if (typeof data === "string") socket.close(Close.UNSUPPORTED, "Messages must be binary");
    else if (data.byteLength > MESSAGE_BYTES_MAX) {
      socket.close(Close.TOO_BIG, `A message has at most ${MESSAGE_BYTES_MAX} bytes`);
    } else if (waitingBytes > WAITING_BYTES_MAX) {
      socket.close(Close.TRY_AGAIN, "Too many messages are waiting");
    } else pass(new Uint8Array(data));
  };
  try {
    await orAborted(settled.promise, signal);
    const frames = new SyncFrames();
    for (let piece; (piece = await stream.readBytes(0, READ_BYTES, signal)).length > 0;) {
      for (const frame of frames.take(piece)) {
        if (frame instanceof Uint8Array) {
          if (isOpen()) socket.send(frame as Uint8Array<ArrayBuffer>);
        } else if (frame.kind === "question") {
          // The server reports a document that cannot be opened. The client's other documents go on.
          const right = await rightOn(files.tree, folder, frame.name, frame.presence, write).catch(() =>
            undefined
          );
          pass({ kind: "answer", right });
        }
      }
      while (isOpen() && socket.bufferedAmount > UNSENT_BYTES_MAX) await pause(DRAIN_MS);
    }
    socket.close(Close.TRY_AGAIN, "The server has ended the connection");
  } catch {
    if (ended.aborted) socket.close(Close.POLICY, "The link has ended");
    else socket.close(Close.ERROR, "The server of the documents has stopped");
  }
}
