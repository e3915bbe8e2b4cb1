import { concatenate } from "../../lib/concatenate.ts";
import { HttpError } from "./errors.ts";

/** How long a client may keep the node waiting. */
export const CLIENT_TIMEOUT_MS = Number(Deno.env.get("LUX9_HTTP_PATIENCE_MS")) || 60_000;
/** The least that a body must deliver in that time. */
const PROGRESS_BYTES_MIN = 1024;
/** Just below what a 9P connection of the node holds without asking its budget. */
const PIECE_BYTES = 250 * 1024;

/**
 * The pieces of a request's body. Each is a view that dies when the next one is asked for.
 * Throws 413 beyond `bytesMax`, 408 if the body stalls or trickles, 400 if it breaks off, 415 if it is compressed.
 */
export async function* bodyOf(
  request: Request,
  bytesMax = Infinity,
  signal: AbortSignal = request.signal,
): AsyncGenerator<Uint8Array> {
  // RFC 9110, 8.4: the compressed bytes must not be taken for the contents.
  if (!/^(identity)?$/i.test(request.headers.get("content-encoding") ?? "")) {
    throw new HttpError(415, "EINVAL", "Send the body as it is, without Content-Encoding", {
      "accept-encoding": "identity",
    });
  }
  const length = Number(request.headers.get("content-length"));
  if (length > bytesMax) throw tooLarge(bytesMax);
  if (!request.body) return;
  const reader = readerOf(request.body);
  let buffer = new ArrayBuffer(Math.min(PIECE_BYTES, length || PIECE_BYTES));
  let bytes = 0;
  let bytesDue = PROGRESS_BYTES_MIN;
  let waiting: ((error: unknown) => void) | undefined;
  const timer = setInterval(() => {
    if (bytes < bytesDue) waiting?.(tooSlow());
    // Time in which the node did not read is not the client's fault.
    bytesDue = bytes + (waiting ? PROGRESS_BYTES_MIN : 0);
  }, CLIENT_TIMEOUT_MS);
  const abort = () => waiting?.(signal.reason);
  signal.addEventListener("abort", abort);
  try {
    while (true) {
      signal.throwIfAborted();
      const { value } = await new Promise<ReadableStreamReadResult<Uint8Array<ArrayBuffer>>>(
        (resolve, reject) => {
          waiting = reject;
          reader.read(new Uint8Array(buffer)).then(
            resolve,
            () => reject(new HttpError(400, "ECONNRESET", `The body broke off after ${bytes} bytes`)),
          );
        },
      );
      waiting = undefined;
      // An end that comes with the loss of the connection may be early.
      if (!value?.length) return request.signal.throwIfAborted();
      buffer = value.buffer;
      if ((bytes += value.length) > bytesMax) throw tooLarge(bytesMax);
      yield value;
    }
  } finally {
    clearInterval(timer);
    signal.removeEventListener("abort", abort);
    reader.releaseLock();
  }
}

/** The whole body, with the errors of `bodyOf`. */
export async function readBody(request: Request, bytesMax: number): Promise<Uint8Array<ArrayBuffer>> {
  return concatenate(await Array.fromAsync(bodyOf(request, bytesMax), (piece) => piece.slice()));
}

/** A body that was read and put back is no byte stream. Its reader ignores the buffer. */
function readerOf(body: ReadableStream<Uint8Array>): ReadableStreamBYOBReader {
  try {
    return body.getReader({ mode: "byob" });
  } catch {
    return body.getReader() as ReadableStreamBYOBReader;
  }
}

function tooLarge(bytesMax: number): HttpError {
  return new HttpError(413, "EFBIG", `The body has more than the ${bytesMax} bytes that are allowed here`, {
    connection: "close",
  });
}

function tooSlow(): HttpError {
  return new HttpError(
    408,
    "ETIMEDOUT",
    `Less than ${PROGRESS_BYTES_MIN} bytes of the body came in ${CLIENT_TIMEOUT_MS / 1000} s`,
    { connection: "close" },
  );
}
