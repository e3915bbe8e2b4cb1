import { Ballast } from "../../../lib/ballast.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { freeNow } from "../../../lib/free_now.ts";
import { PIECE_BYTES } from "./streamed_body.ts";

const ballast = new Ballast();

/** The body of a reply, in a buffer of its own. Undefined if it has more than `bytesMax`. Throws if it is cut short. */
export async function readBody(
  { body, headers }: Response,
  bytesMax: number,
  onProgress: () => void,
): Promise<Uint8Array | undefined> {
  if (body === null) return new Uint8Array();
  // A proxy may send a reply in chunks, without its length.
  const length = headers.has("transfer-encoding") ? 0 : Number(headers.get("content-length"));
  if (length > PIECE_BYTES && length <= bytesMax) return await readInPlace(body, length, onProgress);
  const parts: Uint8Array[] = [];
  let total = 0;
  for await (const part of body) {
    onProgress();
    parts.push(part);
    if ((total += part.length) > bytesMax) return undefined;
  }
  const bytes = concatenate(parts);
  parts.forEach(freeNow);
  return bytes;
}

/** The parts of a pack would outlive the young generation, and cause full collections. */
async function readInPlace(
  body: ReadableStream<Uint8Array>,
  length: number,
  onProgress: () => void,
): Promise<Uint8Array> {
  ballast.notePassing(length);
  const reader = body.getReader({ mode: "byob" });
  let buffer = new ArrayBuffer(length);
  for (let filled = 0; filled < length; onProgress()) {
    const { value, done } = await reader.read(new Uint8Array(buffer, filled));
    if (done) throw new Error(`its reply ended after ${filled} of ${length} bytes`);
    buffer = value.buffer;
    filled += value.length;
  }
  // Only a body that was read to its end leaves the connection for the next request.
  if ((await reader.read(new Uint8Array(1))).done) return new Uint8Array(buffer);
  await reader.cancel();
  throw new Error(`its reply has more than the ${length} bytes that it announced`);
}
