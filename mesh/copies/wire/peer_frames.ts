import { z } from "zod";
import type { FrameFormat } from "../../../lib/frame_reader.ts";
import { NineError } from "../../../os/mod.ts";

/**
 * What the copies of a volume on two nodes say to each other over one stream: frames `length[4] kind[1] channel[4]`, little-endian, and `length` bytes. A channel is one exchange, or one transfer;
 * 0 is that of the stream itself.
 */
export const PEER = {
  /** JSON, the first frame of each side. */
  hello: 1,
  /** JSON: what the sender has now. A hint, as all that is told so. */
  known: 2,
  /** JSON: the sender begins a channel. */
  open: 3,
  /** A message of what goes on in a channel. */
  message: 4,
  /** JSON: the sender's side of a channel has ended so. */
  close: 5,
  /** The sender is at work on a channel, and says nothing yet. */
  alive: 6,
  /** JSON: asks what the receiver's tree is, or answers. */
  tree: 7,
  /** JSON: asks what the receiver's copy holds. Only to a peer whose hello has `answers`. */
  question: 8,
  /** JSON: the answer to it. */
  answer: 9,
} as const;

export const PEER_PROTOCOL = 1;

export interface PeerFrame {
  readonly kind: number;
  readonly channel: number;
  readonly payload: Uint8Array;
}

const HEAD_BYTES = 9;
/** A message of a session is no longer, nor is a piece of a copy's state. */
export const PEER_FRAME_BYTES_MAX = 2 * 1024 * 1024 + 64;
/** Of those that are JSON. */
const JSON_BYTES_MAX = 32 * 1024;
/** Of other peers that a hint names. Those beyond are told by everybody. */
export const TOLD_MAX = 1024;

/** What a copy has: how many records, and a digest of them. */
const has = z.string().regex(/^[0-9]{1,15}-[0-9a-f]{32}$/);
/** Beginnings of members' keys: who else hears of it from the sender. */
const told = z.array(z.string().regex(/^[0-9a-f]{16}$/)).max(TOLD_MAX).default([]);

export const helloSchema = z.object({
  protocol: z.number().int(),
  volume: z.string().min(1).max(64),
  /** The sender has no copy yet, and wants one. */
  isNew: z.boolean().default(false),
  /** The sender knows the frames `question` and `answer`. */
  answers: z.boolean().default(false),
});
export const knownSchema = z.object({
  has,
  told,
  /** Contents are missing that the receiver may have. */
  lacks: z.boolean().default(false),
});
export const openSchema = z.discriminatedUnion("do", [
  /** Both sides bring each other up to date. */
  z.object({ do: z.literal("sync"), has, told }),
  /** The sender takes the receiver's state, as records are gone that it lacks. */
  z.object({ do: z.literal("rejoin") }),
  /** The receiver is to take the sender's, for the same reason. */
  z.object({ do: z.literal("state") }),
  /** The sender wants contents that somebody reads. */
  z.object({ do: z.literal("fetch") }),
  /** The sender has no copy yet, and wants everything. */
  z.object({
    do: z.literal("clone"),
    key: z.string().regex(/^[0-9a-f]{64}$/),
    contents: z.enum(["whole", "on-demand"]),
  }),
]);
export const closeSchema = z.object({
  /** How a session ended here. */
  ended: z.object({ kind: z.string().max(16) }).optional(),
  next: z.enum(["again", "rejoin"]).optional(),
  /** What the sender has now. */
  has: has.optional(),
  /** It did not come to an end. `busy`: it may not be, or not now. `later`: somebody else brings the same. */
  failed: z.enum(["busy", "later", "error"]).optional(),
});

export const treeSchema = z.object({
  /** What the sender has. */
  has,
  /** A digest of what its tree shows then; absent where the receiver is asked for its own. */
  tree: z.string().regex(/^[0-9a-f]{64}$/).optional(),
});

const count = z.number().min(0);
const amount = z.object({ files: count, bytes: count });
const holding = z.object({
  has,
  contents: z.enum(["whole", "on-demand"]),
  /** Writes that are in no record yet. */
  unsent: amount,
  /** Current files whose contents are not wholly there; absent until they are counted. */
  missing: amount.optional(),
  /** It has the contents of all current files, and is not about to give them up. */
  hasAll: z.boolean(),
});
export const questionSchema = z.object({ number: count, has });
export const answerSchema = holding.extend({ number: count });

/** So many files, and their bytes. */
export type Amount = z.infer<typeof amount>;
/** What a copy holds. */
export type Holding = z.infer<typeof holding>;
export type PeerQuestion = z.infer<typeof questionSchema>;
export type PeerAnswer = z.infer<typeof answerSchema>;
export type PeerTree = z.infer<typeof treeSchema>;
export type PeerHello = z.infer<typeof helloSchema>;
export type PeerKnown = z.infer<typeof knownSchema>;
export type PeerOpen = z.infer<typeof openSchema>;
export type PeerClose = z.infer<typeof closeSchema>;

export function packPeerFrame(frame: PeerFrame): Uint8Array {
  const bytes = new Uint8Array(HEAD_BYTES + frame.payload.byteLength);
  bytes.set(packHead(frame));
  bytes.set(frame.payload, HEAD_BYTES);
  return bytes;
}

/** What comes before the payload. */
export function packHead({ kind, channel, payload }: PeerFrame): Uint8Array {
  const head = new Uint8Array(HEAD_BYTES);
  const view = new DataView(head.buffer);
  view.setUint32(0, payload.byteLength, true);
  head[4] = kind;
  view.setUint32(5, channel, true);
  return head;
}

/** EINVAL for a first frame after which nothing can follow; `volume`: the id that is expected. */
export function parseHello(frame: PeerFrame, volume: string): PeerHello {
  if (frame.kind !== PEER.hello) throw new NineError("EINVAL", "The peer did not say hello first");
  const hello = parseJson(helloSchema, frame);
  if (hello.protocol !== PEER_PROTOCOL) {
    const newer = hello.protocol > PEER_PROTOCOL ? "update this node" : "update that node";
    throw new NineError(
      "EINVAL",
      `The peer uses copy protocol ${hello.protocol}, and this node ${PEER_PROTOCOL}: ${newer}`,
    );
  }
  if (hello.volume !== volume) throw new NineError("EINVAL", "The peer has another volume");
  return hello;
}

export function jsonPayload(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

/** EINVAL for what does not fit. */
export function parseJson<T>(schema: z.ZodType<T>, { kind, payload }: PeerFrame): T {
  try {
    return schema.parse(JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(payload)));
  } catch (thrown) {
    throw new NineError("EINVAL", `A frame of kind ${kind} is invalid: ${(thrown as Error).message}`);
  }
}

/** Throws EINVAL for an unknown kind or too long a payload. */
export const PEER_FRAMES: FrameFormat<PeerFrame> = {
  headBytes: HEAD_BYTES,
  payloadBytes(head) {
    const [length, kind] = [head.getUint32(0, true), head.getUint8(4)];
    const max = kind === PEER.message ? PEER_FRAME_BYTES_MAX : JSON_BYTES_MAX;
    if (kind >= PEER.hello && kind <= PEER.answer && length <= max) return length;
    throw new NineError(
      "EINVAL",
      `A frame of ${length} bytes of kind ${kind} arrived; the limit is ${max} bytes of kinds 1 to ${PEER.answer}`,
    );
  },
  frame: (head, payload) => ({ kind: head.getUint8(4), channel: head.getUint32(5, true), payload }),
};

/**
 * Frees a payload that has a buffer of its own and that nobody looks at again. Left to the garbage collector, a transfer
 * causes a full collection every few dozen frames, and each frame gets fresh pages from the kernel.
 */
export function freePayload({ buffer, byteLength }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && byteLength === buffer.byteLength && byteLength > 0) buffer.transfer(0);
}
