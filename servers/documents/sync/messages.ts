/** Version 1 of automerge-repo's WebSocket protocol. Each message is a map in CBOR. */
import { decode, Tokenizer } from "cborg";
import { NineError } from "lux9";
import { isId } from "../merge/mod.ts";

export interface Join {
  readonly type: "join";
  readonly senderId: string;
}

/** A `request` comes from a client that lacks the document. */
export interface Sync {
  readonly type: "sync" | "request";
  readonly documentId: string;
  readonly data: Uint8Array;
}

/** Presence, such as a cursor's position. It is passed on, and not stored. */
export interface Ephemeral {
  readonly type: "ephemeral";
  readonly documentId: string;
  readonly data: Uint8Array;
  readonly senderId: string;
  readonly sessionId: string;
  readonly count: number;
}

/** A message that is wrong only about its document. The client's other documents go on. */
export interface Faulty {
  readonly type: "faulty";
  readonly documentId: string;
  readonly fault: string;
}

const EPHEMERAL_BYTES_MAX = 64 * 1024;
/** Decoding could turn each byte of a message into an object. */
const VALUES_MAX = 10_000;

/** Undefined for the types that a server may ignore, such as news of other peers' heads. */
export function parseMessage(bytes: Uint8Array): Join | Sync | Ephemeral | Faulty | undefined {
  const { type, senderId, supportedProtocolVersions = ["1"], documentId, data, sessionId, count } =
    decodeBounded(bytes);
  const isName = (text: unknown): text is string => typeof text === "string" && text.length <= 256;
  if (type === "join") {
    if (isName(senderId) && [supportedProtocolVersions].flat().includes("1")) return { type, senderId };
    throw new NineError("EINVAL", "A join needs a senderId, and must offer protocol version 1");
  }
  if (type !== "sync" && type !== "request" && type !== "ephemeral") return undefined;
  const faulty = (fault: string): Faulty => ({
    type: "faulty",
    documentId: isName(documentId) ? documentId : "",
    fault,
  });
  if (!isId(documentId) || !(data instanceof Uint8Array)) {
    return faulty(`A message of type ${type} needs a documentId of 16 bytes, and data`);
  }
  if (type !== "ephemeral") return { type, documentId, data };
  if (
    isName(senderId) && isName(sessionId) && typeof count === "number" && data.length <= EPHEMERAL_BYTES_MAX
  ) {
    return { type, documentId, data, senderId, sessionId, count };
  }
  return faulty(
    `An ephemeral message needs senderId, sessionId and count, and has at most ${EPHEMERAL_BYTES_MAX} bytes`,
  );
}

function decodeBounded(bytes: Uint8Array): Record<string, unknown> {
  const tokens = new Tokenizer(bytes, { allowIndefinite: true, allowUndefined: true, allowBigInt: true });
  let left = VALUES_MAX;
  const tokenizer = {
    done: () => tokens.done() || left < 0,
    next: () => (left--, tokens.next()),
    pos: () => tokens.pos(),
  };
  try {
    return decode(bytes, { tokenizer }) ?? {};
  } catch {
    throw new NineError("EINVAL", `A message must be CBOR with at most ${VALUES_MAX} values`);
  }
}
