/**
 * The stream between the node's WebSocket route and the server `documents`, one for each client. The route passes the client's
 * messages on unread, so only the confined server parses them. A frame is `size[4] isControl[1] body`.
 */
import { Buffer } from "node:buffer";
import { NineError } from "../../os/mod.ts";

/** In the server's root. Only the node's owner can open it. */
export const SYNC_FILE = ".sync";
/** Of a document's file: its URL for automerge-repo. */
export const URL_XATTR = "user.automerge.url";
export const MESSAGE_BYTES_MAX = 17 << 20;

export type Right = "none" | "read" | "write";

/** Whether a document exists, is being created by a client, or was removed and has a client's new edits. */
export type Presence = "present" | "new" | "removed";

export type Control =
  /** The route's first frame. With `id`, the link covers only that document. */
  | { readonly kind: "link"; readonly id?: string; readonly canWrite?: boolean }
  /** The server asks which right the link's maker has now on a document's file. Answers come in the same order. */
  | { readonly kind: "question"; readonly name: string; readonly presence: Presence }
  /** Without a right, the check has failed. */
  | { readonly kind: "answer"; readonly right?: Right };

const HEADER_BYTES = 5;

export function frameOf(body: Uint8Array | Control): Uint8Array {
  const bytes = body instanceof Uint8Array ? body : Buffer.from(JSON.stringify(body));
  const frame = Buffer.alloc(HEADER_BYTES + bytes.length);
  frame.writeUInt32BE(bytes.length);
  frame[4] = bytes === body ? 0 : 1;
  frame.set(bytes, HEADER_BYTES);
  return frame;
}

export class SyncFrames {
  /** The bytes of an unfinished frame. */
  size = 0;
  #pieces: Uint8Array[] = [];
  #wanted = HEADER_BYTES;

  /** The frames that this piece completes. The piece is kept. */
  *take(piece: Uint8Array): Generator<Uint8Array | Control> {
    this.#pieces.push(piece);
    if ((this.size += piece.length) < this.#wanted) return;
    let rest = Buffer.concat(this.#pieces);
    for (;; rest = rest.subarray(this.#wanted)) {
      const size = rest.length < HEADER_BYTES ? 0 : rest.readUInt32BE();
      if (size > MESSAGE_BYTES_MAX) {
        throw new NineError("EMSGSIZE", `A message has at most ${MESSAGE_BYTES_MAX} bytes`);
      }
      this.#wanted = HEADER_BYTES + size;
      if (rest.length < this.#wanted) break;
      const body = rest.subarray(HEADER_BYTES, this.#wanted);
      yield rest[4] ? JSON.parse(body.toString()) : new Uint8Array(body);
    }
    this.#pieces = [new Uint8Array(rest)];
    this.size = rest.length;
  }
}
