import { HEADER_BYTES } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { FrameReader } from "../../lib/io/frame_reader.ts";

/** The largest msize of any server: 8 MiB and the header. A larger frame is not 9P. */
const FRAME_BYTES_MAX = 8 * 1024 * 1024 + 24;

/** Assembles the 9P messages that pass in one direction. It throws once the stream is no 9P, and cannot follow it from there on. */
export function messageReader(): FrameReader<Uint8Array<ArrayBuffer>> {
  return new FrameReader({
    headBytes: 4,
    payloadBytes(head) {
      const size = head.getUint32(0, true);
      if (size >= HEADER_BYTES && size <= FRAME_BYTES_MAX) return size - 4;
      throw new Error(`A frame of ${size} bytes; allowed: ${HEADER_BYTES} to ${FRAME_BYTES_MAX}`);
    },
    frame: (head, payload) => concatenate([new Uint8Array(head.buffer), payload]),
  });
}
